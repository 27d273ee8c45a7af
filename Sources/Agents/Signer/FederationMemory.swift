import Authority
import ClientAPI
import Files
import Identity
import NIOPosix
import Sovereignty
import Synchronization
import Topology

/// Keeps on disk what a signer must still know while no node answers: which nodes have keys, and what is revoked.
final class FederationMemory: Sendable {
    let directory: String
    let pins: NodePinStore
    private let nodes: [ClientEndpoint]
    private let tokens: [JoinTokenStore]
    private let revocationsPath: String
    /// The last confirmed list, and when the signer asked for it.
    private let revocations: Mutex<(subjects: Set<String>, asked: ContinuousClock.Instant)>
    /// Held while the list is written, so that its readers do not wait for the disk.
    private let writing = Mutex(())

    /// The directory allows 1024 entries of 2048 bytes. Lists of several nodes may differ.
    private static let revocationsLimit = 16 << 20

    init(_ settings: SignerSettings) throws(LocatedError) {
        let state = settings.stateDirectory
        let pins = NodePinStore(state: state)
        do {
            try pins.prepare()
        } catch {
            throw LocatedError(error.place, "\(error.problem); --callers requires a writable directory in --state")
        }
        let path = "\(state)/revoked"
        let text = TextFile.exists(path) ? try TextFile.read(path, limit: Self.revocationsLimit) : ""
        directory = state
        self.pins = pins
        nodes = settings.nodes
        tokens = [state, settings.authority].map(JoinTokenStore.init(authority:))
        revocationsPath = path
        revocations = Mutex((Set(text.split(separator: "\n").map(String.init)), .now))
    }

    var revoked: Set<String> { revocations.withLock { $0.subjects } }

    /// Asks the nodes, and stores their revocations. With `pinning`, it also pins the nodes that have a key.
    func refresh(as state: ServedAuthority.State, pinning: Bool) async throws -> FederationReport {
        let asked = ContinuousClock.now
        return try await FederationProbe.using(nodes, as: state) { probe in
            let report = await probe.report()
            if let revoked = report.revoked { try await onThread { try self.store(revoked, asked: asked) } }
            guard pinning else { return report }
            let members = report.members.filter { $0.value.hasRun && NameRules.isName($0.key) }.map(\.key)
            let unseen = try await onThread { members.filter(self.lacksKey) }
            let keys = await probe.keys(of: unseen)
            try await onThread { try self.pin(unseen, keys: keys) }
            return report
        }
    }

    /// A damaged pin stays, and fails only the enrollment of its own node.
    private func lacksKey(_ node: String) -> Bool {
        guard case .success(let pin) = Result(catching: { try pins.pin(of: node) }) else { return false }
        return pin == nil || pin == .unseenKey
    }

    /// What a node shows now counts before a join token, which an earlier release has redeemed without a pin.
    private func pin(_ members: [String], keys: [String: String]) throws(LocatedError) {
        for node in members { try pins.note(keys[node].map(NodePin.key) ?? .unseenKey, of: node) }
        for joined in tokens.flatMap({ $0.redeemed() }).sorted(by: { $0.notBefore > $1.notBefore }) {
            guard let node = joined.identity?.nodeName, lacksKey(node) else { continue }
            try pins.note(.key(joined.key), of: node)
        }
    }

    /// Answers may overtake each other, so the list of an earlier question never replaces that of a later one.
    private func store(_ subjects: Set<String>, asked: ContinuousClock.Instant) throws {
        try writing.withLock { _ in
            let last = revocations.withLock { $0 }
            guard asked >= last.asked else { return }
            if subjects != last.subjects {
                try PrivateFile.write(
                    subjects.sorted().map { "\($0)\n" }.joined(), to: revocationsPath, replacing: true)
            }
            revocations.withLock { $0 = (subjects, asked) }
        }
    }
}

/// Files are read and synced away from the tasks that serve calls.
func onThread<Answer: Sendable>(_ body: @escaping @Sendable () throws -> Answer) async throws -> Answer {
    try await NIOThreadPool.singleton.runIfActive(body)
}
