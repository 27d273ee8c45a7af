package import Files

/// What the nodes of a federation said of themselves at one moment. Times are milliseconds since 1970.
package struct FederationHealth: Sendable {
    /// A node's clock, which was read between two readings of the asker's.
    package struct ClockReading: Sendable {
        /// How far it is ahead at the least, or behind if negative: a slow answer is no wrong clock.
        let offset: Double
        let roundTrip: Double

        package init(_ clock: Int64, asked: Int64, answered: Int64) {
            offset = Double(clock) - Double(min(max(clock, asked), answered))
            roundTrip = max(0, Double(answered) - Double(asked))
        }
    }

    /// Whether a node serves.
    package enum Condition: Equatable, Sendable {
        case serving
        /// It votes, and refuses some calls for this reason.
        case impaired(String)
        case silent(String)
    }

    /// A node; nil is what its program does not tell.
    package struct Node: Sendable {
        let name: String
        let region: String
        let cloud: String
        package var condition = Condition.serving
        package var version = ""
        package var highestLevel: UInt32 = 1
        package var certificateEnds: Int64?
        package var clock: ClockReading?
        package var host: HostState?

        package init(_ name: String, region: String, cloud: String) {
            self.name = name
            self.region = region
            self.cloud = cloud
        }

        var hasAnswered: Bool { if case .silent = condition { false } else { true } }
    }

    /// The directory or a placement.
    package struct Group: Sendable {
        let name: String
        let voters: [String]
        /// The nodes whose replica runs and knows a leader.
        let working: Set<String>

        package init(_ name: String, voters: [String], working: Set<String>) {
            self.name = name
            self.voters = voters
            self.working = working
        }

        var absent: [String] { voters.filter { !working.contains($0) } }

        /// How many more voters may fail; negative without a majority.
        func margin(without lost: [String]) -> Int { voters.count { !lost.contains($0) } - (voters.count / 2 + 1) }
    }

    package var nodes: [Node]
    package var groups: [Group]
    /// In force in the directory.
    package var featureLevel: UInt32

    package init(nodes: [Node], groups: [Group], featureLevel: UInt32) {
        self.nodes = nodes
        self.groups = groups
        self.featureLevel = featureLevel
    }
}

extension Diagnosis {
    /// Judges every node and group, and the loss of each region and cloud.
    ///
    /// - Parameter regions: those that the federation is to do without, all at once; a failure if it cannot.
    package mutating func examine(_ health: FederationHealth, without regions: [String] = [], now: Int64) {
        for node in health.nodes { examine(node, now: now) }
        examineVersions(health)
        examineClocks(health.nodes)
        for group in health.groups { examine(group) }
        for region in Set(health.nodes.map(\.region)).sorted() {
            examineLoss(of: "region \(region)", in: health) { $0.region == region }
        }
        for cloud in Set(health.nodes.map(\.cloud)).sorted() where !cloud.isEmpty {
            guard Set(health.nodes.filter { $0.cloud == cloud }.map(\.region)).count > 1 else { continue }
            examineLoss(of: "cloud \(cloud)", in: health) { $0.cloud == cloud }
        }
        guard !regions.isEmpty else { return }
        examineLoss(of: regions.joined(separator: " + "), in: health, isPlanned: true) { regions.contains($0.region) }
    }

    private mutating func examine(_ node: FederationHealth.Node, now: Int64) {
        switch node.condition {
        case .serving: add(.ok, .node, node.name, "serves", advice: "")
        case .impaired(let reason):
            add(.warning, .node, node.name, reason, advice: "if this lasts, read its log: journalctl -u clavigerd")
        case .silent(let reason):
            return add(
                .failure, .node, node.name, reason,
                advice: "start it or mend the network; if it is gone for good: "
                    + "claviger node replace \(node.name) --with NEW --abandon \(node.name)")
        }
        if let end = node.certificateEnds { examine(certificateEnd: end, of: node.name, now: now) }
        guard let host = node.host else {
            return add(
                .note, .version, node.name, "version \(node.version) tells nothing of its clock, disks and limits",
                advice: "upgrade it, or run 'claviger doctor --host' there")
        }
        examine(host, of: node.name)
    }

    private mutating func examineVersions(_ health: FederationHealth) {
        let versions = Set(health.nodes.filter(\.hasAnswered).map(\.version)).sorted()
        guard !versions.isEmpty else { return }
        // Such a node looks well until the next command of a group reaches it.
        for node in health.nodes where node.hasAnswered && node.highestLevel < health.featureLevel {
            add(
                .failure, .version, node.name,
                "version \(node.version) does not know feature level \(health.featureLevel), so its replicas stop",
                advice: "start the newer program there again")
        }
        let text = "nodes run \(versions.joined(separator: " and ")) at feature level \(health.featureLevel)"
        let isDue = health.nodes.allSatisfy { $0.hasAnswered && $0.highestLevel > health.featureLevel }
        add(
            versions.count > 1 || isDue ? .note : .ok, .version, "federation", text,
            advice: isDue
                ? "run 'claviger cluster upgrade' once no node has to go back" : "upgrade the other nodes, one by one")
    }

    /// Consensus needs no wall clock. Audit records of different nodes, certificates and join tokens do.
    private mutating func examineClocks(_ nodes: [FederationHealth.Node]) {
        let tolerance = 1000.0
        let advice = "set its clock by NTP: certificates, join tokens and audit records go by it"
        let readings = nodes.compactMap { node in node.clock.map { (name: node.name, clock: $0) } }
        let offsets = readings.map(\.clock.offset).sorted()
        let words = { (offset: Double) in "\(UInt64(abs(offset) / 1000)) s \(offset > 0 ? "ahead of" : "behind")" }
        // Where most nodes agree with each other and not with the asker, it is the asker whose clock is wrong.
        let median = offsets.count > 1 ? offsets[offsets.count / 2] : 0
        let agreeing = offsets.count { abs($0 - median) <= tolerance }
        let isAskerWrong = abs(median) > tolerance && agreeing > offsets.count / 2
        if isAskerWrong { add(.warning, .clock, "this host", "\(words(-median)) the nodes", advice: advice) }
        let reference = isAskerWrong ? "the other nodes" : "this host"
        for (name, clock) in readings {
            let offset = clock.offset - (isAskerWrong ? median : 0)
            if abs(offset) > tolerance + (isAskerWrong ? clock.roundTrip : 0) {
                add(.warning, .clock, name, "\(words(offset)) \(reference)", advice: advice)
            } else {
                add(.ok, .clock, name, "within \(UInt64(abs(offset) + clock.roundTrip)) ms of \(reference)", advice: "")
            }
        }
    }

    private mutating func examine(_ group: FederationHealth.Group) {
        let absent = group.absent
        let margin = group.margin(without: absent)
        let outlook = margin < 0 ? "no majority, no writes" : margin == 0 ? "none may fail" : "\(margin) may fail"
        add(
            margin < 0 ? .failure : margin == 0 || !absent.isEmpty ? .warning : .ok, .quorum, group.name,
            "\(group.voters.count - absent.count) of \(group.voters.count) voters work: \(outlook)",
            advice: absent.isEmpty
                ? "give it three voters in the topology, and apply that"
                : "get \(absent.joined(separator: ", ")) working before any other node is stopped")
    }

    private mutating func examineLoss(
        of subject: String, in health: FederationHealth, isPlanned: Bool = false,
        taking isLost: (FederationHealth.Node) -> Bool
    ) {
        let lost = health.nodes.filter(isLost).map(\.name)
        // A group without a majority has its own finding, and is not every region's fault.
        let groups = health.groups.filter { isPlanned || $0.margin(without: $0.absent) >= 0 }
        guard !groups.isEmpty else { return }
        let broken = groups.filter { $0.margin(without: lost + $0.absent) < 0 }
        guard !broken.isEmpty else {
            return add(.ok, .loss, subject, "if it went now, no group would lose its majority", advice: "")
        }
        // What would break with all nodes well is the topology's choice, as with `survive: node`.
        let missed = Set(broken.filter { $0.margin(without: lost) >= 0 }.flatMap(\.absent)).subtracting(lost).sorted()
        add(
            isPlanned ? .failure : missed.isEmpty ? .note : .warning, .loss, subject,
            "if it went now, no majority would be left in \(broken.map(\.name).joined(separator: ", "))",
            advice: missed.isEmpty
                ? "to survive that, put most voters of each group elsewhere by 'claviger topology apply'"
                : "get \(missed.joined(separator: ", ")) working first")
    }
}
