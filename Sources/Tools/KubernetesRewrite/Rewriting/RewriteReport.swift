/// What a rewrite has done, and what it has left.
package struct RewriteReport: Encodable, Sendable {
    /// A key, and the version that its objects were brought to.
    package struct Key: Encodable, Sendable {
        package let name: String
        package let version: UInt32
    }

    /// What became of the objects of one resource.
    package struct Counts: Codable, Sendable {
        package let resource: String
        /// Written again, by this command or by somebody else since the object was listed.
        package var rewritten = 0
        package var alreadyCurrent = 0
        package var deleted = 0
        package var failed = 0

        package var total: Int { rewritten + alreadyCurrent + deleted + failed }
    }

    /// Something about a resource, or about one of its objects.
    package struct Finding: Encodable, Sendable {
        package let resource: String
        /// As `namespace/name`. Nil if the finding is about the whole resource.
        package var object: String?
        package let message: String
    }

    /// How many failed objects of one resource are named.
    package static let namedFailures = 100

    package var keys: [Key] = []
    package var apiServers: [String] = []
    package var resources: [Counts] = []
    /// Resources that the EncryptionConfiguration gives to another key or provider.
    package var skipped: [Finding] = []
    package var problems: [Finding] = []
    /// Whether the API servers have confirmed that the keys encrypt the resources. Those before 1.32 cannot.
    package var providersChecked = false
    package var complete = false
}

/// What a rewrite tells while it runs.
package enum RewriteEvent {
    /// Why it is not yet established that all API servers use the version.
    case waiting([String])
    /// `total` is an estimate, and nil if the API server gives none.
    case progress(resource: String, done: Int, total: Int?)
    case notice(String)
}
