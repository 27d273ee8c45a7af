import FoundationEssentials
import Synchronization

/// The consistency token of a client's latest write in each placement.
final class WrittenTokens: Sendable {
    /// A token is a format byte, the group, and then the index in big-endian order.
    private static let groupBytes = 9

    private let tokens = Mutex<[String: Data]>([:])

    /// Empty if the client has written nothing in the placement of this name.
    func token(for name: String) -> Data {
        CiphertextRoute.placement(ofKey: name).flatMap { placement in tokens.withLock { $0[placement] } } ?? Data()
    }

    /// Answers may overtake each other, so an earlier token does not replace a later one.
    func note(_ token: Data, for name: String) {
        guard let placement = CiphertextRoute.placement(ofKey: name) else { return }
        tokens.withLock { tokens in
            let known = tokens[placement] ?? Data()
            let isSameGroup = known.prefix(Self.groupBytes) == token.prefix(Self.groupBytes)
            if !isSameGroup || known.lexicographicallyPrecedes(token) { tokens[placement] = token }
        }
    }

    func forget() { tokens.withLock { $0 = [:] } }
}

extension FailoverClient {
    /// Lets later reads of secrets do without this client's earlier writes. After a restore, they would wait in vain.
    package func forgetWrittenSecrets() { writtenSecrets.forget() }
}
