import Bytes
import FoundationEssentials

/// The latest `X-Vault-Index` that a proxy has passed on. Every request carries it, so no node answers from an earlier
/// state than a client has seen.
package struct SeenIndex: Sendable {
    /// A consistency token in the form of the header.
    package struct Token: Hashable, Sendable {
        package let text: String
        fileprivate let group: UInt64
        fileprivate let index: UInt64

        /// Nil for a text that no node has made.
        package init?(_ text: String) {
            guard let bytes = Data(base64Encoded: text), bytes.count == 17, bytes.first == 1 else { return nil }
            self.text = text
            group = bytes.bigEndian(at: 1)
            index = bytes.bigEndian(at: 9)
        }
    }

    package private(set) var latest: Token?

    package init() {}

    /// Takes the token of an answer.
    ///
    /// - Parameter accepted: the token of the request, if the node has served it. A node that lags asks the quorum
    ///   first. If it still answers an earlier token, then a restore or a recovery has moved the log back. Keeping the
    ///   later token would cost each request a quorum read, and would fail all of them without a quorum.
    package mutating func note(_ answered: Token, accepted: Token?) {
        if let latest, latest.group == answered.group, latest.index > answered.index, latest != accepted { return }
        latest = answered
    }
}
