package import Storage

/// Work whose time grows with the size of a group. A shard hands it out, so that its other groups do not wait for it.
/// Each piece is to be run once, on any thread and in any order.
package enum BackgroundWork: Sendable {
    /// The shard must get the event `snapshotRead` afterwards.
    case read(SnapshotRead)
    case sweep(any StoreSweep)
    /// Frees rows in memory.
    case release(@Sendable () -> Void)

    /// Blocks until the work is done.
    package func run() {
        switch self {
        case .read(let read): read.run()
        // A sweep that fails has ended the process.
        case .sweep(let sweep): try? sweep.run()
        case .release(let release): release()
        }
    }

    /// Drops a reference to the state machine of a removed group, which may be the last one.
    static func releasing(_ machine: any ReplicatedStateMachine) -> BackgroundWork {
        let retired = RetiredMachine(machine)
        return .release { retired.machine = nil }
    }
}

// SAFETY: the shard uses the machine no more, and the work that clears the property runs once.
private final class RetiredMachine: @unchecked Sendable {
    var machine: (any ReplicatedStateMachine)?

    init(_ machine: any ReplicatedStateMachine) { self.machine = machine }
}
