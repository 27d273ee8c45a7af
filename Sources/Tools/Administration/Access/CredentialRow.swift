package import ClientAPI

/// An access key or a token as commands show it.
package struct CredentialRow: Encodable {
    package let accessKeyID: String
    /// Only `create` has the secret and the endpoints.
    package var secretAccessKey: String?
    package var token: String?
    package var endpoints: [String]?
    /// `aws` or `vault`.
    let api: String
    package let region: String
    let tenant: String
    let user: String
    package let principal: String
    package let arn: String
    let account: String
    let issuer: String
    @Nullable var created: String?
    @Nullable var until: String?

    package init(_ credential: Claviger_V1_Credential, scope: String) {
        accessKeyID = credential.accessKeyID
        api = credential.isToken ? "vault" : "aws"
        region = String(scope.prefix { $0 != "/" })
        tenant = credential.tenant
        user = credential.user
        principal = credential.principal
        arn = credential.arn
        account = credential.account
        issuer = credential.issuer
        created = Timestamp.text(credential.created)
        until = Timestamp.text(credential.expires)
    }

    package static let columns: [Column<CredentialRow>] = [
        Column("tenant") { $0.tenant }, Column("user") { $0.user }, Column("access key") { $0.accessKeyID },
        Column("api") { $0.api }, Column("account") { $0.account },
        Column("created") { $0.created ?? "-" }, Column("until") { $0.until ?? "-" },
        Column("issuer") { $0.issuer },
    ]
}
