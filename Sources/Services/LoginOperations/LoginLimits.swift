import KeyModel
import WebTokens

/// The limits of tokens and logins. Services enforce them, and `docs/reference/logins.md` lists them.
package enum LoginLimits {
    /// Each node counts by its own replica, so the calls that are under way can exceed these three.
    package static let tokensOfTenant = 100_000
    static let secretIDsOfTenant = 50_000
    static let methodsOfTenant = 1000

    /// 768 hours in seconds: the default and the longest life of a token that has no period.
    static let longestLife: UInt32 = 768 * 3600
    /// Each request reads all ancestors of its token.
    static let ancestors: UInt8 = 64
    static let policiesOfToken = 64
    static let nameBytes = 128
    static let metadataEntries = 64
    static let metadataBytes = 4096
    package static let wrappedAnswerBytes = 32 << 10

    static let documentBytes = 32 << 10
    /// One log entry has room for the rows of so many roles.
    static let rolesOfMethod = 60
    static let keysOfMethod = WebKeySet.keyLimit
    static let fetchedKeySetBytes = 256 << 10

    static func check(_ metadata: [MetadataEntry]) throws(KMSError) {
        let size = metadata.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
        guard metadata.count <= metadataEntries, size <= metadataBytes else {
            throw KMSError(
                .invalidRequest, "metadata has at most \(metadataEntries) entries, with \(metadataBytes) bytes in all")
        }
    }

    static func uses(_ count: Int) throws(KMSError) -> UInt32 {
        guard let uses = Int32(exactly: count), uses >= 0 else {
            throw KMSError(.invalidRequest, "num_uses must be from 0 to \(Int32.max)")
        }
        return UInt32(uses)
    }
}
