package import KeyModel
import PolicyText

/// Finds stored policies that probably do not mean what their writers did, each version of a policy once.
package struct PolicyWatch: Sendable {
    /// What is doubtful about one policy.
    package struct Finding: Hashable, Sendable {
        package let policy: String
        package let warning: String
    }

    /// The version that was looked at, by placement and policy.
    private var seen: [String: [String: UInt64]] = [:]

    package init() {}

    /// What is new since the last look at this placement's policies.
    package mutating func look(at policies: [Policy], of placement: String) -> [Finding] {
        let before = seen[placement] ?? [:]
        seen[placement] = Dictionary(policies.map { ($0.name, $0.version) }) { first, _ in first }
        return policies.filter { before[$0.name] != $0.version }.flatMap { policy in
            PolicyDocument.warnings(about: policy, of: placement).map { Finding(policy: policy.name, warning: $0) }
        }
    }
}
