import Cluster
package import KeyModel
import KeyReplication
import Raft
package import ServiceCore
import Synchronization

/// Keeps a remnant of the directory until its revocations are in force again, and every placement has warned of its
/// other lost writes. It only reports: `claviger recover` repeats them, with the rights of its operator.
package final class DirectoryRemnantKeeper: Sendable {
    /// The result of a remnant's last review.
    package enum Standing: Sendable {
        case notCompared
        case compared(DirectoryRemnant.Verdict)
        case unreadable
    }

    private static let pause = Duration.seconds(1)

    private let core: NodeCore
    private let store: DirectoryRemnantStore
    private let observe: @Sendable (KMSError) -> Void
    /// `began` is the start of the last review that has ended.
    private let reviews = Mutex<(standings: [String: Standing], began: ContinuousClock.Instant?)>(([:], nil))
    private let trigger = Trigger()

    package init(core: NodeCore, store: DirectoryRemnantStore, observe: @escaping @Sendable (KMSError) -> Void) {
        self.core = core
        self.store = store
        self.observe = observe
        WarningsCall.call.serve(at: core)
    }

    /// The remnants by their paths in the data directory, after a fresh review unless that takes longer than
    /// `patience`. A folder that cannot be listed may hide remnants, so it counts as one that cannot be read.
    package func reports(within patience: Duration) async -> [(file: String, standing: Standing)] {
        if (try? store.list())?.isEmpty == true { return [] }
        let asked = ContinuousClock.now
        trigger.fire()
        while reviews.withLock({ $0.began.map { $0 < asked } ?? true }), .now - asked < patience, !Task.isCancelled {
            try? await Task.sleep(for: .milliseconds(10))
        }
        let folder = DirectoryRemnantStore.folderName
        guard let names = try? store.list() else { return [(folder, .unreadable)] }
        let known = reviews.withLock { $0.standings }
        return names.map { ("\(folder)/\($0)", known[$0] ?? .notCompared) }
    }

    /// Reviews the remnants until cancelled. New ones are written only before a node starts.
    package func run() async {
        await trigger.run(pause: .milliseconds(100)) { _ in
            let began = ContinuousClock.now
            var standings: [String: Standing] = [:]
            for name in (try? store.list()) ?? [] { standings[name] = await review(name) }
            reviews.withLock { [standings] in $0 = (standings, began) }
            return standings.isEmpty ? .settled : .after(Self.pause)
        }
    }

    private func review(_ name: String) async -> Standing {
        guard let remnant = try? store.read(name) else { return .unreadable }
        // This node's own replica must have a revocation before the file goes, so that the disk never lacks it.
        guard core.cluster.fence == nil, (try? await core.cluster.quorumRead(of: .directory)) != nil,
            case let state = core.directory.state, let serving = state.cluster
        else { return .notCompared }
        let placements = state.placements.map(\.name)
        let places = remnant.lostPlaces(beside: serving.trail)
        var answers: [PlacementName: DirectoryRemnant.Answer] = [:]
        if let root = remnant.trail.root, !places.isEmpty {
            for placement in placements {
                answers[placement] = await WarningsCall.ask(placement, about: places, ofDirectory: root, from: core)
            }
        }
        let verdict = DirectoryRemnant.Verdict(on: remnant, in: serving, placements: placements, answers: answers)
        do {
            if verdict.allowsErasure { try store.erase(name) }
        } catch {
            observe(KMSError(.internalError, "a remnant of the directory cannot be erased", cause: error))
        }
        return .compared(verdict)
    }
}
