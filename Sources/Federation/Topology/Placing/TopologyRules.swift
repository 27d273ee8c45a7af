import Addressing
import Files
import Sovereignty

/// The rules that hold between the parts of a topology. The first one that is broken is thrown, with its path.
struct TopologyRules {
    let topology: FederationTopology
    let source: String

    func check() throws(LocatedError) {
        try checkCluster()
        try checkRegions()
        try checkNodes()
        try checkDirectory()
        try checkTiming()
        guard !topology.placements.isEmpty else { throw error("placements", "there is no placement") }
        for placement in topology.placements { try PlacementRules(rules: self, placement: placement).check() }
    }

    func error(_ path: String, _ problem: String) -> LocatedError {
        LocatedError(source.isEmpty ? path : "\(source): \(path)", problem)
    }

    func checkName(_ text: String, at path: String) throws(LocatedError) {
        guard NameRules.isName(text) else {
            throw error(
                path,
                "'\(text)' is not a valid name: use 1 to 63 characters of a-z, 0-9 and -, and begin and end with a "
                    + "letter or digit")
        }
    }

    /// Every jurisdiction is well formed, listed once, and there is at least one.
    func checkJurisdictions(_ jurisdictions: [String], at path: String) throws(LocatedError) {
        guard !jurisdictions.isEmpty else { throw error(path, "at least one jurisdiction is required") }
        for (index, jurisdiction) in jurisdictions.enumerated() {
            guard NameRules.isJurisdiction(jurisdiction) else {
                throw error(
                    "\(path)[\(index)]",
                    "'\(jurisdiction)' is not a valid jurisdiction: use A-Z, 0-9 and -, as in EU or US-CA")
            }
            guard !jurisdictions[..<index].contains(jurisdiction) else {
                throw error("\(path)[\(index)]", "'\(jurisdiction)' is listed twice")
            }
        }
    }

    private func checkCluster() throws(LocatedError) {
        try checkName(topology.clusterName, at: "cluster.name")
        guard topology.clusterID.count == 16 else {
            throw error("cluster.id", "the federation's ID must have 16 bytes")
        }
        guard SPIFFEID.isTrustDomain(topology.trustDomain) else {
            throw error(
                "trustDomain",
                "'\(topology.trustDomain)' is not a valid trust domain: use only a-z, 0-9, '.', '-' and '_'"
                    + SPIFFEID.advice(onTrustDomain: topology.trustDomain))
        }
        guard !topology.operators.isEmpty else { throw error("operators", "at least one operator is required") }
        for (index, identity) in topology.operators.enumerated() {
            guard identity.trustDomain == topology.trustDomain else {
                throw error("operators[\(index)]", "\(identity) is not in the trust domain \(topology.trustDomain)")
            }
            guard identity.nodeName == nil else {
                throw error("operators[\(index)]", "\(identity) is the identity of a node, not of a person")
            }
        }
    }

    private func checkRegions() throws(LocatedError) {
        for (index, region) in topology.regions.enumerated() {
            try checkName(region.name, at: "regions.\(region.name)")
            try checkName(region.cloud, at: "regions.\(region.name).cloud")
            try checkJurisdictions(region.jurisdictions, at: "regions.\(region.name).jurisdictions")
            guard !topology.regions[..<index].contains(where: { $0.name == region.name }) else {
                throw error("regions.\(region.name)", "the region is listed twice")
            }
        }
    }

    private func checkNodes() throws(LocatedError) {
        guard !topology.nodes.isEmpty else { throw error("nodes", "there is no node") }
        var ports: [String: String] = [:]
        for (index, node) in topology.nodes.enumerated() {
            let path = "nodes[\(index)]"
            let earlier = topology.nodes[..<index]
            try checkName(node.name, at: "\(path).name")
            guard !earlier.contains(where: { $0.name == node.name }) else {
                throw error("\(path).name", "another node is named '\(node.name)'")
            }
            guard node.number > 0 else { throw error("\(path).number", "node numbers start at 1") }
            if let other = earlier.first(where: { $0.number == node.number }) {
                throw error("\(path).number", "\(node.number) is already the number of '\(other.name)'")
            }
            guard topology.region(named: node.region) != nil else {
                throw error("\(path).region", "there is no region '\(node.region)'")
            }
            try checkHosts(of: node, at: path)
            for case (let key, let port?) in [
                ("peerPort", node.peerPort), ("apiPort", node.apiPort), ("metricsPort", node.metricsPort),
                ("httpPort", node.httpPort),
            ] {
                guard port > 0 else { throw error("\(path).\(key)", "port numbers start at 1") }
                if let user = ports.updateValue("\(path).\(key)", forKey: "\(node.host) \(port)") {
                    throw error("\(path).\(key)", "port \(port) of \(node.host) is already used by \(user)")
                }
            }
        }
    }

    private func checkHosts(of node: FederationTopology.Node, at path: String) throws(LocatedError) {
        for (key, host) in [("host", node.host), ("listen", node.listen ?? node.host)] {
            guard HostPort.isHost(host) else {
                throw error("\(path).\(key)", "'\(host)' is not a host name or address")
            }
            guard HostKind(host) != .group else {
                throw error(
                    "\(path).\(key)", "'\(host)' is a multicast or broadcast address, not the address of a node")
            }
        }
        if let ports = node.listenPorts, Set([ports.peer, ports.api, node.metricsPort]).count < 3 {
            throw error("\(path).listenPorts", "peer, api and metricsPort must be three different ports")
        }
        if let ports = node.listenPorts, [ports.peer, ports.api].contains(node.httpPort) {
            throw error("\(path).listenPorts", "peer and api must differ from httpPort")
        }
        guard HostKind(node.host) != .unspecified else {
            throw error(
                "\(path).host",
                "other nodes cannot connect to '\(node.host)'; specify the address at which they reach the node, and "
                    + "move this one to 'listen'")
        }
    }

    private func checkDirectory() throws(LocatedError) {
        let voters = topology.directoryVoters
        let path = "directory.voters"
        var regions: [String: String] = [:]
        // Fewer than three regions cannot outlive the loss of one, but they can that of a node.
        let mustSpread = Set(topology.nodes.map(\.region)).count >= 3
        for (index, voter) in voters.enumerated() {
            guard let node = topology.node(named: voter) else {
                throw error("\(path)[\(index)]", "there is no node '\(voter)'")
            }
            if let other = regions.updateValue(voter, forKey: mustSpread ? node.region : voter) {
                throw error(
                    "\(path)[\(index)]",
                    "'\(voter)' is in region '\(node.region)', and so is '\(other)'; put the voters in different "
                        + "regions")
            }
        }
        guard !voters.count.isMultiple(of: 2) else {
            throw error(path, "there are \(voters.count) voters, but their number must be odd")
        }
    }

    private func checkTiming() throws(LocatedError) {
        let timing = topology.timing
        guard timing.tick >= .milliseconds(1), timing.tick <= .seconds(1) else {
            throw error("timing.tick", "\(DurationText.describe(timing.tick)) is not in the range 1ms to 1s")
        }
        guard timing.heartbeat >= timing.tick, timing.heartbeat <= .seconds(60) else {
            throw error(
                "timing.heartbeat",
                "\(DurationText.describe(timing.heartbeat)) is not in the range from one tick to 60s")
        }
        guard timing.election >= timing.heartbeat * 3, timing.election <= .seconds(600) else {
            throw error(
                "timing.election",
                "\(DurationText.describe(timing.election)) is not in the range from three heartbeats to 10m; ten "
                    + "heartbeats are usual")
        }
    }
}
