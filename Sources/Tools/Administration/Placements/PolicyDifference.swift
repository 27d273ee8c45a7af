import KeyModel
import PolicyText

/// How the policy that a topology gives a placement differs from the placement's stored policies.
package enum PolicyDifference {
    /// The name under which the policy of a topology is stored.
    package static let policyName = "topology"

    /// Nil if every statement of the text is in force, and the policy that came from a topology has no further one.
    /// Statements are compared, so a new comment or another order makes no difference.
    ///
    /// - Parameter stored: the names and documents of the placement's policies.
    package static func between(_ text: String, and stored: [(name: String, document: String)]) -> String? {
        do throws(KMSError) {
            let wanted = try PolicyDocument.parse(text, name: policyName).statements
            let policies = try stored.map { name, document throws(KMSError) in
                try PolicyDocument.parseShown(document, name: name)
            }
            let inForce = policies.flatMap(\.statements)
            let missing = wanted.filter { !inForce.contains($0) }.map(\.id)
            let own = policies.first { $0.name == policyName }?.statements ?? []
            let dropped = own.map(\.id).filter { !wanted.map(\.id).contains($0) }
            let parts = [
                missing.isEmpty ? nil : "no stored policy has its \(list(missing))",
                dropped.isEmpty ? nil : "the stored policy \(policyName) also has the \(list(dropped))",
            ]
            return parts.compactMap(\.self).joined(separator: ", and ").unlessEmpty
        } catch {
            return "it cannot be compared: \(error.message)"
        }
    }

    private static func list(_ ids: [String]) -> String {
        (ids.count == 1 ? "statement " : "statements ") + ids.joined(separator: ", ")
    }
}
