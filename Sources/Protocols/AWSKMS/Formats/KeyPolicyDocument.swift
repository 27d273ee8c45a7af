package import HTTPFormats
package import Serving
import StrictJSON

/// Key policies. Only one that allows the account everything is kept, because it leaves each decision to the
/// placement's policies. Any other one would promise what nothing enforces.
package enum KeyPolicyDocument {
    private static let maximumBytes = 32_768
    private static let plainMembers = ["Sid", "Effect", "Principal", "Action", "Resource"]

    /// The policy of a key that was given none.
    package static func standard(for account: AWSAccount) -> String {
        let statement = JSON([
            "Sid": .string("Enable IAM User Permissions"), "Effect": .string("Allow"),
            "Principal": JSON(["AWS": .string(account.arn(ofPrincipal: "root"))]), "Action": .string("kms:*"),
            "Resource": .string("*"),
        ])
        let document = JSON([
            "Version": .string("2012-10-17"), "Id": .string("key-default-1"), "Statement": .array([statement]),
        ])
        return String(decoding: document.bytes, as: UTF8.self)
    }

    /// Throws unless the text means the same as the standard policy.
    package static func check(_ text: String, for account: AWSAccount, allowsLockout: Bool) throws(AWSError) {
        guard text.utf8.count <= maximumBytes else {
            throw AWSError(.limitExceeded, "A key policy has at most \(maximumBytes) bytes.")
        }
        let statements = items((try? JSON(parsing: Array(text.utf8)))?["Statement"])
        guard !statements.isEmpty, statements.allSatisfy({ ["Allow", "Deny"].contains($0["Effect"]?.text) }) else {
            throw AWSError(
                .malformedPolicyDocument, "A key policy is a JSON object with statements that each have an Effect.")
        }
        guard allowsLockout || statements.contains(where: mayAllowChange) else {
            throw AWSError(
                .malformedPolicyDocument,
                "The new key policy will not allow you to update the key policy in the future.")
        }
        let allowsEverything = statements.flatMap(actions).contains { $0 == "kms:*" || $0 == "*" }
        guard allowsEverything, statements.allSatisfy({ allowsOnly(account, $0) }) else {
            throw .notOffered(
                "A key policy other than one that allows kms:* to \(account.arn(ofPrincipal: "root"))",
                instead: "It would not be enforced. Omit it, and give rights with `claviger policy put` or with grants."
            )
        }
    }

    /// A member of a policy is one value or a list of them.
    private static func items(_ member: JSON?) -> [JSON] {
        if case .array(let items) = member { items } else { member.map { [$0] } ?? [] }
    }

    private static func actions(of statement: JSON) -> [String] {
        items(statement["Action"]).compactMap { $0.text?.lowercased() }
    }

    /// Judges a wildcard by its beginning. A policy that passes wrongly is still refused, as one that is not offered.
    private static func mayAllowChange(_ statement: JSON) -> Bool {
        let wanted = "kms:putkeypolicy"
        let namesChange = actions(of: statement).contains { action in
            let fixed = action.prefix { $0 != "*" && $0 != "?" }
            return fixed == action ? action == wanted : wanted.hasPrefix(fixed)
        }
        return statement["Effect"]?.text == "Allow" && (namesChange || statement["NotAction"] != nil)
    }

    private static func allowsOnly(_ account: AWSAccount, _ statement: JSON) -> Bool {
        guard case .object(let members) = statement, members.allSatisfy({ plainMembers.contains($0.key) }),
            case .object(let kinds) = statement["Principal"], kinds.map(\.key) == ["AWS"]
        else { return false }
        let principals = items(kinds[0].value).map(\.text)
        let isOwnAccount =
            !principals.isEmpty
            && principals.allSatisfy { $0 == account.number || $0 == account.arn(ofPrincipal: "root") }
        return isOwnAccount && statement["Effect"]?.text == "Allow" && items(statement["Resource"]).map(\.text) == ["*"]
    }
}
