package import NIOHTTP1

/// What a request means for the choice of a node.
package enum RequestKind: Sendable {
    /// The use of a key, such as Encrypt. Only these are spread.
    case use
    /// A write that later uses must see, in an API that has no consistency token to tell a node of it.
    case change
    /// Everything else, and so every read of a secret.
    case other

    private static let awsPrefix = "TrentService."
    private static let awsUses: Set<Substring> = [
        "Encrypt", "Decrypt", "ReEncrypt", "GenerateDataKey", "GenerateDataKeyWithoutPlaintext", "GenerateDataKeyPair",
        "GenerateDataKeyPairWithoutPlaintext", "GenerateRandom", "Sign", "Verify", "GenerateMac", "VerifyMac",
        "DeriveSharedSecret", "Encapsulate", "Decapsulate",
    ]
    /// A node that lacks a key or an alias asks the quorum by itself.
    private static let awsCreations: Set<Substring> = ["CreateKey", "CreateAlias"]
    private static let awsReadVerbs = ["Describe", "Get", "List"]

    private static let transitUses: Set<Substring> = [
        "encrypt", "decrypt", "rewrap", "datakey", "sign", "verify", "hmac", "hash", "random",
    ]
    /// In a path these are followed by the name of a secret or a key, which may be any word.
    private static let wordsBeforeNames: Set<Substring> = ["data", "metadata", "delete", "undelete", "destroy", "keys"]

    /// - Parameter target: the header `X-Amz-Target`.
    package init(awsTarget target: String) {
        let name = target.hasPrefix(Self.awsPrefix) ? target.dropFirst(Self.awsPrefix.count) : ""
        let isRead = Self.awsReadVerbs.contains { name.hasPrefix($0) }
        if Self.awsUses.contains(name) {
            self = .use
        } else if name.isEmpty || isRead || Self.awsCreations.contains(name) {
            self = .other
        } else {
            self = .change
        }
    }

    /// The proxy does not know the mounts, so it goes by the words of the path. A write that it takes for a use is
    /// served by any holder as well, and a read of a secret has another method.
    package init(vaultMethod method: HTTPMethod, path: String) {
        // The first segment is the API's version.
        let segments = path.split(separator: "/").dropFirst()
        let isInMount = segments.first != "sys" && segments.first != "auth"
        let hasBody = method == .POST || method == .PUT
        let mayBeOperations = segments.dropFirst().prefix { !Self.wordsBeforeNames.contains($0) }
        let namesUse = mayBeOperations.contains { Self.transitUses.contains($0) }
        self = isInMount && hasBody && namesUse ? .use : .other
    }
}
