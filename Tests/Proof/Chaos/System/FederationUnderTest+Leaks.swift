import ClientAPI
import FederationHarness
import LocalDeployment
import NIOCore
import Synchronization
import TestSupport
import Topology
import Verification

extension FederationUnderTest {
    /// Keys of a placement whose names and ids are looked for.
    private static let keyLimit = 200

    package func leakScan(
        patterns: [(label: String, bytes: [UInt8], placement: String)]
    ) async throws -> [String] {
        var wanted = patterns.map { LeakSearch.Wanted(label: $0.label, bytes: $0.bytes, placement: $0.placement) }
        for placement in topology.placements { wanted += try await names(of: placement.name) }
        let canaries = state.withLock { $0.canaries }
        wanted += canaries
        let search = LeakSearch(wanted: wanted)
        let placements = topology.placements.map(\.name)
        for placement in placements { try await checkSearch(search, placement) }
        for placement in placements { try await checkSearch(for: canaries, in: placement) }
        let former = state.withLock { $0.formerHolders }
        var leaks: [String] = []
        for holder in former { leaks += try await remains(at: holder, search) }
        for node in nodes {
            let withoutVote = topology.placements.filter { $0.nonVoters.contains(node) }.map(\.name)
            let held = Set(placements.filter { nodes(of: $0).contains(node) } + withoutVote)
                .union(former.filter { $0.node == node }.map(\.placement))
            guard held.count < placements.count else { continue }
            leaks += try await searchDisk(of: node, search.search(outside: held))
            let brought = state.withLock { $0.brought }
            leaks += try await searchMemory(of: node, search.search(outside: held, except: brought))
        }
        return leaks + (try await searchPartner(for: wanted))
    }

    /// The partner may know the published keys, and nothing else of the owner.
    private func searchPartner(for wanted: [LeakSearch.Wanted]) async throws -> [String] {
        guard let subscriber else { return [] }
        let unpublished = wanted.filter { !$0.label.contains("/\(PartnerLink.tenant)/") }
        let search = LeakSearch(wanted: unpublished).search(outside: [])
        var leaks: [String] = []
        for node in subscriber.nodes {
            leaks += try await subscriber.searchDisk(of: node, search)
            leaks += try await subscriber.searchMemory(of: node, search)
        }
        return leaks
    }

    /// What a node had of a placement when its wipe was reported, and has now unless it holds the placement again.
    private func remains(at holder: FormerHolder, _ search: LeakSearch) async throws -> [String] {
        let (placement, name) = (holder.placement, holder.node)
        let material = PlacementMaterial(
            placement: placement, search: search.search(of: placement), cluster: topology.clusterID)
        let (files, isBack) = (federation.layout.node(name), nodes(of: placement).contains(name))
        return try await blocking {
            let find = { try material.find(in: $0, of: holder.replica, passphrasePath: files.passphrasePath) }
            let control = try find(holder.before)
            guard !control.rows.isEmpty, !control.epochs.isEmpty else {
                throw TestFailure("the search for leaks", "misses rows or epoch keys while \(name) held \(placement)")
            }
            return try ([holder.after] + (isBack ? [] : [files.dataPath])).map(find).flatMap { $0.rows + $0.epochs }
                .map { "\(name), which left \(placement): \($0)" }
        }
    }

    /// Names and ids of a placement's keys, as its holders have them.
    private func names(of placement: String) async throws -> [LeakSearch.Wanted] {
        var wanted: [LeakSearch.Wanted] = []
        let client = try commander
        try await retrying("the keys of \(placement) cannot be listed") {
            let page = try await client.listKeys(
                prefix: "\(placement)/", pageSize: UInt32(Self.keyLimit), timeout: .seconds(10))
            wanted = page.keys.flatMap { key in
                [
                    LeakSearch.Wanted(label: "name \(key.name)", bytes: Array(key.name.utf8), placement: placement),
                    LeakSearch.Wanted(label: "id of \(key.name)", bytes: Array(key.id), placement: placement),
                ]
            }
        }
        return wanted
    }

    /// A search that finds nothing anywhere would prove nothing: where a placement is at home it must find something.
    private func checkSearch(_ search: LeakSearch, _ placement: String) async throws {
        let own = search.search(of: placement)
        var (onDisk, inMemory) = (false, false)
        for holder in nodes(of: placement) {
            if !onDisk { onDisk = try await !searchDisk(of: holder, own, needsAll: false).isEmpty }
            if !inMemory { inMemory = try await !searchMemory(of: holder, own, needsAll: false).isEmpty }
            if onDisk, inMemory { return }
        }
        throw TestFailure(
            "the search for leaks",
            "finds nothing of \(placement) even \(onDisk ? "in the memories" : "on the disks") of its own holders")
    }

    /// Each kind of canary must show at a holder, on its disk and in its memory.
    private func checkSearch(for all: [LeakSearch.Wanted], in placement: String) async throws {
        let canaries = all.filter { $0.placement == placement }
        guard !canaries.isEmpty, let holder = nodes(of: placement).first else { return }
        let search = LeakSearch(wanted: canaries).search(of: placement)
        let onDisk = try await searchDisk(of: holder, search)
        let inMemory = try await searchMemory(of: holder, search)
        let kinds = Dictionary(grouping: canaries.map(\.label)) { $0.prefix { $0 != " " } }
        for (kind, labels) in kinds {
            for hits in [onDisk, inMemory] where !hits.contains(where: { hit in labels.contains { hit.contains($0) } })
            {
                throw TestFailure("the search for leaks", "finds no \(kind) of \(placement) even at \(holder)")
            }
        }
    }

    private func searchDisk(of node: String, _ search: CanarySearch, needsAll: Bool = true) async throws -> [String] {
        let path = federation.layout.node(node).path
        return try await blocking {
            var findings = CanaryFindings(needsAll: needsAll)
            try search.search(path, into: &findings)
            return findings.hits.map { "\(node): \($0.label) in \($0.path)" }
        }
    }

    private func searchMemory(of node: String, _ search: CanarySearch, needsAll: Bool = true) async throws -> [String] {
        guard let pid = try processes[node].pid else {
            throw TestFailure("the search for leaks", "\(node) does not run, so its memory cannot be searched")
        }
        return try await blocking {
            var found: Set<String> = []
            guard try ProcessMemory(pid: pid).search(search, needsAll: needsAll, into: &found) > 0 else {
                throw TestFailure("the search for leaks", "nothing of the memory of \(node) can be read")
            }
            return found.sorted().map { "\(node): \($0) in its memory" }
        }
    }
}
