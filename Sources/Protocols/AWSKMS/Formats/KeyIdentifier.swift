package import HTTPFormats
package import KeyModel
import KeyOperations
import Serving
import Sovereignty

/// One of the four ways to name a key: its id, its ARN, an alias, or the ARN of an alias.
package struct KeyIdentifier: Hashable, Sendable {
    /// What follows the account.
    package enum Name: Hashable, Sendable {
        case id(KeyID)
        /// Without `alias/`.
        case alias(String)

        var text: String {
            switch self {
            case .id(let id): id.uuid
            case .alias(let name): name
            }
        }
    }

    static let aliasPrefix = "alias/"

    /// Nil for the caller's own.
    package let account: String?
    package let name: Name

    /// No error repeats the text, which may be the name of a key in another jurisdiction.
    package init(parsing text: String, region: PlacementName) throws(AWSError) {
        guard text.hasPrefix("arn:") else {
            account = nil
            name = try Self.name(text)
            return
        }
        let parts = Array(text.utf8).split(separator: UInt8(ascii: ":"), omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard parts.count == 6, parts[1] == "aws", parts[2] == "kms", parts[4].utf8.count == 12,
            parts[4].allSatisfy({ $0.isASCII && $0.isNumber }),
            parts[5].hasPrefix("key/") || parts[5].hasPrefix(Self.aliasPrefix)
        else {
            throw AWSError(.invalidArn, "An ARN is arn:aws:kms:REGION:ACCOUNT: followed by key/ID or alias/NAME.")
        }
        guard parts[3] == region.rawValue else {
            throw AWSError(.notFound, "The key does not exist in region \(region): its ARN names another region.")
        }
        account = parts[4]
        name = parts[5].hasPrefix("key/") ? try Self.id(String(parts[5].dropFirst(4))) : try Self.name(parts[5])
    }

    private static func name(_ text: String) throws(AWSError) -> Name {
        guard text.hasPrefix(aliasPrefix) else { return try id(text) }
        let alias = String(text.dropFirst(aliasPrefix.count))
        guard AliasName.isPath(alias) || NameRules.isKeyPart(alias) else { throw malformed }
        return .alias(alias)
    }

    private static func id(_ text: String) throws(AWSError) -> Name {
        guard let id = KeyID(uuid: text) else { throw malformed }
        return .id(id)
    }

    private static let malformed = AWSError(
        .notFound,
        "The key does not exist. Name it by its id, by alias/NAME, or by the ARN that `claviger key show` prints.")
}
