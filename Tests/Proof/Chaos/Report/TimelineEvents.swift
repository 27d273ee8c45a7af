import FederationHarness

/// Turns events into stretches of time: faults, leaders, and nodes that are down.
struct TimelineEvents {
    /// Sorted by time.
    let events: [RunRecord.Event]
    /// The length of the time line in nanoseconds. What never ends, ends there.
    let length: Int64

    private func seconds(_ time: Int64) -> Double { Timeline.seconds(min(max(0, time), length)) }

    /// Faults, in the order of their beginnings.
    var bands: [Timeline.Band] {
        var bands: [Timeline.Band] = []
        /// Faults that are not undone yet, and the places of their bands.
        var open: [(band: Int, fault: Fault, nodes: Set<String>)] = []
        for event in events {
            guard let fault = event.fault else { continue }
            let nodes = Set(event.nodes)
            let ended: [Int]
            switch (event.kind, fault) {
            case (.fault, .start), (.fault, .resume):
                ended = open.indices.filter { index in
                    open[index].fault.stopsNodes && !open[index].nodes.isEmpty && open[index].nodes.isSubset(of: nodes)
                }
            case (.fault, .change(.restore)), (.fault, .change(.recover)):
                ended = open.indices.filter { open[$0].fault.stopsNodes }
            case (.fault, .mend): ended = open.indices.filter { open[$0].fault.changesLinks }
            case (.undone, _):
                let same = open.indices.filter { open[$0].fault == fault }
                ended = Array((same.filter { open[$0].nodes == nodes } + same).prefix(1))
            default: ended = []
            }
            for index in ended.reversed() { bands[open.remove(at: index).band].until = seconds(event.at) }
            guard event.kind == .fault else { continue }
            if fault.lasts { open.append((bands.count, fault, nodes)) }
            bands.append(
                Timeline.Band(
                    text: event.text, from: seconds(event.at), until: fault.lasts ? seconds(length) : nil))
        }
        return bands
    }

    /// Leaders until the next one leads or the node ends.
    var leaders: [Timeline.Leadership] {
        var leaders: [Timeline.Leadership] = []
        /// The place in `leaders` of each group's leader.
        var current: [String: Int] = [:]
        for event in events {
            if event.kind == .nodeEnded {
                for (group, index) in current where event.nodes.contains(leaders[index].node) {
                    leaders[index].until = seconds(event.at)
                    current[group] = nil
                }
            }
            guard event.kind == .leader, let node = event.nodes.first else { continue }
            if let index = current[event.group] {
                if leaders[index].node == node, leaders[index].term == event.term { continue }
                leaders[index].until = seconds(event.at)
            }
            current[event.group] = leaders.count
            leaders.append(
                Timeline.Leadership(
                    group: event.group, node: node, term: event.term, from: seconds(event.at), until: seconds(length)))
        }
        return leaders.filter { $0.until > $0.from }.sorted { ($0.group, $0.from) < ($1.group, $1.from) }
    }

    /// Nodes from their end until they are ready again.
    var down: [Timeline.Absence] {
        var down: [Timeline.Absence] = []
        var since: [String: Int64] = [:]
        func add(_ node: String, from: Int64, until: Int64) {
            down.append(Timeline.Absence(node: node, from: seconds(from), until: seconds(until)))
        }
        for event in events {
            for node in event.nodes {
                if event.kind == .nodeEnded, since[node] == nil { since[node] = event.at }
                guard event.kind == .nodeReady, let from = since.removeValue(forKey: node), event.at > 0 else {
                    continue
                }
                add(node, from: from, until: event.at)
            }
        }
        for (node, from) in since where from < length { add(node, from: from, until: length) }
        return down.sorted { ($0.node, $0.from) < ($1.node, $1.from) }
    }
}

extension Fault {
    /// Whether the fault changes links until it is undone.
    var changesLinks: Bool {
        switch self {
        case .cut, .split, .flap, .link: true
        default: false
        }
    }

    var stopsNodes: Bool {
        switch self {
        case .kill, .end, .drain, .pause, .loseRegion, .losePower: true
        default: false
        }
    }

    /// Whether the fault lasts until it is undone.
    fileprivate var lasts: Bool {
        switch self {
        case .clockRate, .slowProcessor, .disableKey, .overload, .loseHSM, .loseKeyService: true
        case .disk(_, .slow(let time)): time != .zero
        case .disk(_, .failing(let once)): !once
        case .disk(_, .space(_, let bytes)): bytes >= 0
        default: stopsNodes || changesLinks
        }
    }
}
