package import KeyModel
package import WebTokens
import YAMLGuard

/// A login method as people write it, in YAML or JSON:
///
///     type: kubernetes
///     issuer: https://kubernetes.default.svc
///     jwksURL: https://api.example.org:6443/openid/v1/jwks
///     roles:
///       - {name: web, audiences: [claviger], namespaces: [shop], serviceAccounts: [web], ttl: 1h}
package struct LoginMethod: Sendable {
    /// The proof that callers give. The raw value is the `type` in the document.
    package enum Kind: String, CaseIterable, Sendable { case approle, jwt, kubernetes, cert }

    /// Where the command line fetches the issuer's keys. No node calls it.
    package enum KeySource: Hashable, Sendable {
        case discovery(String)
        case keySet(String)
    }

    package let kind: Kind
    package internal(set) var description = ""
    package internal(set) var issuer = ""
    /// The keys that stand in the document.
    package internal(set) var keys: [IssuerKey] = []
    package internal(set) var keySource: KeySource?
    package internal(set) var roles: [LoginRole] = []

    init(_ kind: Kind) { self.kind = kind }

    /// Throws `invalidRequest` with one sentence that names the line and says what is wrong.
    package init(parsing document: String) throws(KMSError) {
        guard document.utf8.count <= LoginLimits.documentBytes else {
            throw KMSError(.invalidRequest, "a login method has at most \(LoginLimits.documentBytes) bytes")
        }
        do throws(DocumentError) {
            self = try LoginMethodReader.method(in: YAMLValue(parsing: document, source: "login method"))
        } catch {
            throw KMSError(.invalidRequest, "\(error)")
        }
    }
}

/// Who may log in as a role, and which token they get. A method uses only the conditions of its kind.
package struct LoginRole: Sendable {
    /// A claim, of whose values one must match one of the patterns.
    struct BoundClaim: Sendable {
        let name: String
        let patterns: [String]
    }

    package let name: String

    // Times are in seconds, and zero stands for the default.
    var ttl: Int64 = 0
    var maximumTTL: Int64 = 0
    var period: Int64 = 0
    var tokenUses: UInt32 = 0
    /// The policies that alone may allow; nil for all.
    package internal(set) var policies: [String]?

    /// Nil for an id that follows from the role.
    var roleID: String?
    var secretIDTTL: Int64 = 0
    var secretIDUses: UInt32 = 0

    var audiences: [String] = []
    /// Empty if any subject may log in whose other claims match.
    var subjects: [String] = []
    var claims: [BoundClaim] = []
    /// The JWT must have all of these authentication methods.
    var amr: [String] = []
    /// The JWT must have one of these authentication classes.
    var acr: [String] = []
    /// The claim that names the caller in audit records, besides the subject.
    var userClaim: String?

    var namespaces: [String] = []
    var serviceAccounts: [String] = []

    var identities: [PrincipalPattern] = []

    init(name: String) { self.name = name }
}
