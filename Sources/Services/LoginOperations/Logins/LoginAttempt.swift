/// What a caller without a token presents. The kind of the method decides which parts count.
package struct LoginAttempt: Sendable {
    /// A certificate of the federation that TLS has verified on this connection.
    package struct Certificate: Sendable {
        let identity: String
        /// As a revocation names the key.
        let fingerprint: String
        /// The jurisdiction that the certificate's authority is confined to, if any.
        let jurisdiction: String?

        package init(identity: String, fingerprint: String, jurisdiction: String?) {
            self.identity = identity
            self.fingerprint = fingerprint
            self.jurisdiction = jurisdiction
        }
    }

    let method: String
    // An empty text is an absent one.
    package var role = ""
    package var roleID = ""
    package var secretID = ""
    package var jwt = ""
    package var certificate: Certificate?

    package init(method: String) { self.method = method }
}

/// Why a login was refused. Anybody can cause one, so it has no audit record of its own.
package struct LoginRefusal: Error {
    /// What the caller is told. It never contains a text that the caller has chosen.
    package let message: String
    /// What the node reports to its operators, who may know which methods exist.
    package var cause: String
    /// Whether Vault answers that permission is denied, and not that the request is wrong.
    package var isDenial = false
    /// Whether a more recent replica might decide otherwise.
    package var dependsOnRows = true
    /// Whether the caller has proved nothing, and so must not learn whether the method exists.
    var isOfStranger = false

    init(_ message: String) {
        self.message = message
        cause = message
    }

    static func ofStranger(_ message: String) -> LoginRefusal {
        var refusal = LoginRefusal(message)
        refusal.isOfStranger = true
        return refusal
    }

    static func missing(_ field: String) -> LoginRefusal { ofStranger("missing \(field)") }
}

/// A caller whose proof fits a role.
struct ProvenCaller: Sendable {
    let role: LoginRole
    let roleGeneration: UInt64
    /// Who has logged in, for the audit record.
    var subject: String
    var metadata: [MetadataEntry]
    /// The names under which the caller's certificate can be revoked.
    var certificate: [String] = []
    /// The name of the row of a secret id whose uses are counted.
    var countedSecretID: String?
}
