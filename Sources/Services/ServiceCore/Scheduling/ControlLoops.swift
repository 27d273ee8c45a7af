package import Cluster
package import KeyModel
import Raft
import Synchronization

extension ClusterNode {
    /// Fires a trigger, for the life of the node, when the directory's group changes here, and with `andPeers` also
    /// when a peer comes or goes.
    package func watchDirectory(_ trigger: Trigger = Trigger(), andPeers: Bool = false) -> Trigger {
        watch { group in
            if group.map({ $0 == GroupID.directory }) ?? andPeers { trigger.fire() }
        }
        return trigger
    }
}

extension NodeCore {
    /// Runs a control loop for each placement while this node holds it, until cancelled. Its trigger fires when the
    /// placement's group changes, and with `followsDirectory` also when the directory's does.
    package func controlEach(
        pause: Duration, resync: Duration = Trigger.resync, followsDirectory: Bool = false,
        makePass: @escaping @Sendable (PlacementRuntime, Trigger) -> () async -> NextPass
    ) async {
        let triggers = GroupTriggers()
        cluster.watch { group in
            guard let group else { return }
            if group != GroupID.directory { return triggers.fire(group) }
            if followsDirectory { triggers.fireAll() }
        }
        await placements.runEach { runtime in
            let trigger = triggers.add(runtime.group)
            defer { triggers.remove(trigger, of: runtime.group) }
            let pass = makePass(runtime, trigger)
            await trigger.run(pause: pause, resync: resync) { _ in await pass() }
        }
    }
}

private final class GroupTriggers: Sendable {
    private let triggers = Mutex<[UInt64: Trigger]>([:])

    func add(_ group: GroupID) -> Trigger {
        let trigger = Trigger()
        triggers.withLock { $0[group.rawValue] = trigger }
        return trigger
    }

    /// A group that came back has another trigger by now, which stays.
    func remove(_ trigger: Trigger, of group: GroupID) {
        triggers.withLock { if $0[group.rawValue] === trigger { $0[group.rawValue] = nil } }
    }

    func fire(_ group: GroupID) { triggers.withLock { $0[group.rawValue] }?.fire() }
    func fireAll() { for trigger in triggers.withLock({ $0 }).values { trigger.fire() } }
}

extension PlacementTable {
    /// Runs `body` for each placement, and cancels it when this node holds that no longer. Each has a task of its own,
    /// so that one without a quorum holds no other one up.
    func runEach(_ body: @escaping @Sendable (PlacementRuntime) async -> Void) async {
        var tasks: [PlacementName: (runtime: PlacementRuntime?, task: Task<Void, Never>)] = [:]
        await watch().run(pause: .milliseconds(50)) { _ in
            for (name, running) in tasks where self[name] !== running.runtime {
                running.task.cancel()
                tasks[name]?.runtime = nil
            }
            for runtime in all where tasks[runtime.name]?.runtime == nil {
                let task = Task { [former = tasks[runtime.name]?.task] in
                    await former?.value
                    await body(runtime)
                }
                tasks[runtime.name] = (runtime, task)
            }
            return .settled
        }
        for running in tasks.values { running.task.cancel() }
        for running in tasks.values { await running.task.value }
    }
}

/// Runs `body` for the items, at most `width` at a time, and begins no further one once a call has returned false.
/// Returns the items that were not begun, and those whose call returned false.
package func runConcurrently<Item: Sendable>(
    _ items: [Item], width: Int, _ body: @escaping @Sendable (Item) async -> Bool
) async -> [Item] {
    await withTaskGroup(of: Item?.self) { group in
        var waiting = items[...]
        var failed = [Item]()
        var running = 0
        while true {
            while running < width, failed.isEmpty, !Task.isCancelled, let item = waiting.popFirst() {
                group.addTask { await body(item) ? nil : item }
                running += 1
            }
            guard let result = await group.next() else { return failed + waiting }
            running -= 1
            if let result { failed.append(result) }
        }
    }
}

/// Makes one pass of a control loop. An error is observed, and the pass is retried soon.
package func attemptPass(
    observe: (KMSError) -> Void, _ pass: () async throws(KMSError) -> NextPass
) async -> NextPass {
    do throws(KMSError) {
        return try await pass()
    } catch {
        observe(error)
        return .soon
    }
}

/// Repeats a step that cannot fail until the task is cancelled.
package func repeatUntilCancelled(every pause: @autoclosure () -> Duration, step: () async -> Void) async {
    while !Task.isCancelled {
        await step()
        try? await Task.sleep(for: pause())
    }
}
