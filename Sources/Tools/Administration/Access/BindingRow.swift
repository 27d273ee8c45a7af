package import ClientAPI

/// A binding of a KMIP caller as commands show it.
package struct BindingRow: Encodable {
    package let name: String
    package let tenant: String
    package let principal: String
    @Nullable package var key: String?
    package let releasable: Bool
    let jurisdictions: [String]
    let issuer: String
    @Nullable var created: String?
    @Nullable var problem: String?
    package let protectsPrivateKeys: Bool

    package init(_ binding: Claviger_V1_KmipBinding) {
        name = binding.name
        tenant = binding.tenant
        principal = binding.principal
        releasable = binding.releasable
        jurisdictions = binding.jurisdictions
        issuer = binding.issuer
        key = binding.keyFingerprint.unlessEmpty
        created = Timestamp.text(binding.created)
        problem = binding.problem.unlessEmpty
        protectsPrivateKeys = binding.protectsPrivateKeys
    }

    package static let columns: [Column<BindingRow>] = [
        Column("name") { $0.name }, Column("tenant") { $0.tenant }, Column("principal") { $0.principal },
        Column("releasable") { $0.releasable ? "yes" : "no" },
        Column("jurisdictions") { $0.jurisdictions.joined(separator: ",").unlessEmpty ?? "-" },
        Column("key") { $0.key ?? "-" }, Column("state") { $0.problem.map { "refused: \($0)" } ?? "bound" },
        Column("protects private keys") { $0.protectsPrivateKeys ? "yes" : "no" },
    ]
}
