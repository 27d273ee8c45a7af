/// The next command for a node or a group that does not work. It never gives a disk up while a group that may need
/// that disk lacks its majority.
struct RecoveryAdvice {
    let groups: [GroupHealth]
    /// The placements that are being restored, or that no holder serves.
    let closed: Set<String>

    private var isDirectoryDown: Bool { groups.contains { $0.isDirectory && !$0.hasMajority } }

    /// The groups that do not work, and may need the node's disk.
    private func groupsInNeed(of node: FederationHealth.Node) -> String? {
        let names = groups.filter { group in
            let isHeld =
                group.voters.contains(node.name) || group.group.holders.contains(node.name)
                || group.group.nonVoters.contains(node.name) || group.group.unwiped.contains(node.name)
                || node.facts.replicas.contains { $0.group == group.group.id || $0.placement == group.group.placement }
            let isDivided = !group.rivals.isEmpty || group.displaced != nil || group.holderOfLaterHistory == node.name
            let isDown = !group.hasMajority || closed.contains(group.group.placement) || isDivided
            // Once a node is fenced, the directory no longer names it as a holder.
            let mayHaveHeld = !node.hasAnswered && group.survivors.contains { !group.running.map(\.node).contains($0) }
            return isDown && (isHeld || mayHaveHeld || group.isDirectory)
        }.map(\.name)
        return names.isEmpty ? nil : names.joined(separator: ", ")
    }

    func advice(forSilent node: FederationHealth.Node) -> String {
        // A node in a hard drill answers no call that tells its state, so it looks like one that is down.
        let start =
            "first rule out a drill with 'claviger drill end'; then start the node or repair the network; if it is "
            + "running, its /readyz shows whether it is sealed"
        if let names = groupsInNeed(of: node) { return "\(start). Keep its disk: \(names) may need it" }
        let hasLostItsVote = groups.contains { $0.group.holders.contains(node.name) && !$0.voters.contains(node.name) }
        let disk =
            hasLostItsVote ? ". If a recovery gave the node up, set its old disk aside and give it an empty one" : ""
        let isNonVoter = groups.contains { $0.group.nonVoters.contains(node.name) }
        let needsSuccessor = !isNonVoter || groups.contains { $0.voters.contains(node.name) }
        let change = needsSuccessor ? "replace \(node.name) --with NEW" : "remove \(node.name)"
        return "\(start)\(disk). If the node is permanently lost, run: claviger node \(change) --abandon \(node.name)"
    }

    /// The placements of which the node has rows, in groups that the directory does not know.
    func forgottenPlacements(at node: FederationHealth.Node) -> [String] {
        guard node.facts.standing == .member || node.isFenced && node.facts.standing.mayReturnWithStores else {
            return []
        }
        let unknown = node.facts.replicas.filter { replica in !groups.contains { $0.group.id == replica.group } }
        return unknown.filter { !$0.placement.isEmpty && $0.applied > 0 }.map(\.placement)
    }

    /// For a node that is fenced or turned away; nil for others.
    func advice(forExcluded node: FederationHealth.Node) -> String? {
        guard node.isFenced || node.facts.standing == .turnedAway else { return nil }
        let first = isDirectoryDown ? "once the directory has a majority, " : ""
        let rejoin = "claviger node rejoin \(node.name)"
        guard !node.facts.replicas.isEmpty else {
            return
                "if the node's former disk still exists, start the node with that disk; otherwise, \(first)run "
                + "'\(rejoin)'"
        }
        if let forgotten = forgottenPlacements(at: node).first {
            return "keep its disk: \(forgotten) may need it; \(first)run '\(rejoin) --keep-stores'"
        }
        guard let names = groupsInNeed(of: node) else {
            return
                "the node may have keys and disables that the live history lacks: stop it, copy its data directory to "
                + "a safe place, remove 'store' from the data directory, and start it. If it is still turned away, "
                + "run '\(rejoin)'. The node's own audit export then shows those writes"
        }
        let keep = "keep its disk: \(names) may need it"
        let recoverable = groups.filter { !$0.isDirectory && !$0.hasMajority && $0.fencedCopies.contains(node.name) }
        guard node.facts.standing.mayReturnWithStores || !node.isFenced else {
            return
                "this disk cannot rejoin the federation: stop the node, and start it with its latest disk or an empty "
                + "one. Keep this disk until \(names) works"
        }
        guard !recoverable.isEmpty else { return "\(keep). Run 'claviger doctor' again when that works" }
        let recover = recoverable.map { "'claviger placement recover \($0.name)'" }.joined(separator: " and ")
        return "\(keep); \(first)run '\(rejoin) --keep-stores', then \(recover)"
    }

    func advice(forGroupWithoutMajority group: GroupHealth) -> String {
        let stopped = group.voters.filter { voter in !group.running.contains { $0.node == voter } }
        let hasOnlyEmptyReplicas = !group.running.isEmpty && group.survivors.isEmpty
        let runsOnlyEmpty = !group.running.isEmpty && group.running.allSatisfy { $0.replica.applied == 0 }
        // Empty replicas elect nobody, however many of them run.
        if runsOnlyEmpty, !group.survivors.isEmpty, stopped.allSatisfy(group.survivors.contains) {
            return recovery(of: group)
        }
        guard group.margin(without: stopped) < 0 || runsOnlyEmpty else {
            return
                "enough voters are running: repair the network between their peer ports, and do not recover the group"
        }
        if hasOnlyEmptyReplicas, stopped.isEmpty, group.fencedCopies.isEmpty, !group.isDirectory, !isDirectoryDown {
            return
                "all holders of the placement are empty: unless the placement is new, run 'claviger restore "
                + "\(group.name)'"
        }
        let away = (hasOnlyEmptyReplicas ? group.absent : stopped).filter { !group.hasReplica(of: $0) }
        let names = away.joined(separator: ", ")
        let bringBack =
            away.isEmpty ? "" : "bring back \(names) with their disks. Only if those disks are permanently lost, "
        return bringBack + recovery(of: group)
    }

    /// The steps that do without the absent voters, as a sentence that begins with a verb.
    private func recovery(of group: GroupHealth) -> String {
        let recoverDirectory = "'claviger placement recover --directory'"
        guard !group.isDirectory else { return "run \(recoverDirectory)" }
        if group.survivors.isEmpty, group.fencedCopies.isEmpty {
            let first = isDirectoryDown ? "run \(recoverDirectory), then " : ""
            let restore =
                "\(first)start the holders with empty disks, run 'claviger node rejoin NODE' for each, and then run "
                + "'claviger restore \(group.name)'"
            guard !group.group.unwiped.isEmpty else { return restore }
            let former = group.group.unwiped.joined(separator: ", ")
            return "start \(former), which held it earlier, and run 'claviger doctor' again. Failing that, \(restore)"
        }
        var commands = isDirectoryDown ? [recoverDirectory] : []
        commands += group.fencedCopies.map { "'claviger node rejoin \($0) --keep-stores'" }
        commands.append("'claviger placement recover \(group.name)'")
        let steps = "run " + commands.joined(separator: ", then ")
        guard (group.survivors + group.fencedCopies).allSatisfy(group.group.nonVoters.contains) else { return steps }
        return "\(steps). Only non-voters have its data, so that is refused if they lack an epoch key. In that case, "
            + "start a voter with its disk and, if it is fenced, run 'claviger node rejoin NODE --keep-stores'; "
            + "or else restore a backup"
    }
}
