import NIOCore
import Sovereignty

/// What a client knows of one placement's `servePlaintextAt`.
struct PlaintextRule: Sendable {
    /// Nodes before 0.3 state no rule, so only a new attempt shows that it was loosened.
    private static let refusalLifetime = TimeAmount.minutes(5)

    /// Empty until a node has stated the rule.
    private(set) var jurisdictions: [String] = []
    /// Whether a holder has answered since the rule last seemed to change. Other nodes may state a looser rule than
    /// the one in force.
    private(set) var isConfirmed = false
    /// By the name of the node.
    private var refusedUntil: [String: NIODeadline] = [:]

    /// `stated` is empty if the node is older than 0.3.
    mutating func learn(_ stated: [String], fromHolder isHolder: Bool) {
        if isHolder { isConfirmed = true }
        guard !stated.isEmpty else { return }
        if isHolder {
            refusedUntil = [:]
        } else if stated != jurisdictions {
            isConfirmed = false
        }
        jurisdictions = stated
    }

    mutating func noteRefusal(by node: String) {
        isConfirmed = false
        refusedUntil[node] = .now() + Self.refusalLifetime
    }

    /// Whether a holder whose region is under these jurisdictions may be sent plaintext.
    func admits(_ node: String, under regional: [String]) -> Bool {
        if let end = refusedUntil[node], .now() < end { return false }
        return jurisdictions.isEmpty || Jurisdictions.all(regional, in: jurisdictions)
    }
}
