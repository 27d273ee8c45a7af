package import ClientAPI
import KeyModel
import PolicyText

/// A policy as commands show it.
package struct PolicyRow: Encodable {
    let placement: String
    let name: String
    let generation: UInt64
    @Nullable var changed: String?
    let document: String

    package init(_ policy: Claviger_V1_Policy) {
        placement = policy.placement
        name = policy.name
        generation = policy.generation
        changed = Timestamp.text(policy.changed)
        document = policy.document
    }

    /// Whether storing the policy may have taken access away. Only a new one that forbids nothing has surely not.
    package static func mayTakeAccessAway(_ stored: Claviger_V1_Policy) -> Bool {
        guard stored.generation == 1, let policy = try? PolicyDocument.parseShown(stored.document, name: stored.name)
        else { return true }
        return policy.statements.contains { $0.effect == .forbid }
    }

    /// Whether a document can be read, and allows nothing.
    package static func onlyForbids(_ document: String) -> Bool {
        let policy = try? PolicyDocument.parseShown(document, name: "policy")
        return policy?.statements.allSatisfy { $0.effect == .forbid } ?? false
    }

    /// Whether a document names a tenant, in a selector or in a principal. False for one that cannot be read.
    package static func namesTenant(_ document: String) -> Bool {
        let statements = (try? PolicyDocument.parse(document, name: "policy"))?.statements ?? []
        return statements.contains { statement in
            statement.keys.tenant != nil || statement.secrets?.tenant != nil
                || statement.principals.contains { PrincipalPattern.namesTenant($0.text) }
        }
    }

    package static let columns: [Column<PolicyRow>] = [
        Column("placement") { $0.placement }, Column("policy") { $0.name },
        Column("generation") { "\($0.generation)" }, Column("changed") { $0.changed ?? "-" },
        Column("bytes") { "\($0.document.utf8.count)" },
    ]
}

extension Claviger_V1_ExplainPolicyResponse {
    /// Why the explanation may not hold for real calls; nil if it does. `target` is empty for the federation.
    package func doubt(about action: String, on target: String) -> String? {
        guard !hasPartial, let known = Action(rawValue: action), known.scope != .key, !target.isEmpty else {
            return nil
        }
        return "the node runs an older release, so it may decide real calls of \(action) differently"
    }
}
