package import KeyModel

/// A change of a placement's epochs, or of how long it keeps things. Lengths of time are milliseconds.
package enum EpochEffect: Hashable, Sendable {
    case turnover(withTenantKeys: Bool)
    /// Nil leaves a setting as it is.
    case configured(epochPeriod: Int64?, backupRetention: Int64?, auditRetention: Int64?)
    case keyWiped(EpochNumber)
    case diskAttested(node: String, incarnation: UInt32)
}

extension EpochEffect: EffectArea {
    var text: String {
        switch self {
        case .turnover(let withTenantKeys):
            withTenantKeys ? "turnover of epoch and tenant keys" : "turnover of the epoch"
        case .configured(let period, let backups, let audit):
            EffectText.present([
                period.map { "epoch period \($0) ms" }, backups.map { "backup retention \($0) ms" },
                audit.map { "audit retention \($0) ms" },
            ])
        case .keyWiped(let number): "epoch key \(number) wiped"
        case .diskAttested(let node, let incarnation): "disk \(incarnation) of node \(node) attested as destroyed"
        }
    }

    static let forms: [Form] = fixed([.turnover(withTenantKeys: true), .turnover(withTenantKeys: false)]) + withValues

    private static let withValues: [Form] = [
        Form("epoch key # wiped") { .keyWiped(EpochNumber($0.number(0))) },
        Form("disk # of node ~ attested as destroyed") { .diskAttested(node: $0[1], incarnation: $0.number(0)) },
        Form("* ms") { fields in
            let items = fields.items
            return .configured(
                epochPeriod: items.number(after: "epoch period"),
                backupRetention: items.number(after: "backup retention"),
                auditRetention: items.number(after: "audit retention"))
        },
    ]
}
