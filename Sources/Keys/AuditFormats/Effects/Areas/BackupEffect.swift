import Bytes

/// The making of a backup, or a change of how a placement is backed up.
package enum BackupEffect: Hashable, Sendable {
    case begun(backup: String, location: String, sharesLocation: String)
    /// `hasConfirmedRevocations` is false if no quorum of the directory has answered.
    case finished(backup: String, keys: Int, location: String, hasConfirmedRevocations: Bool)
    /// Zero withdraws the schedule.
    case expected(everyMilliseconds: Int64)
    case custodiansSet(required: UInt32, members: [String])
    case destinationSet(location: String, jurisdictions: [String])
    case destinationRemoved(location: String)
    case shareWiped(checkValue: [UInt8], custodian: String)
    case sharesReported(present: Int, missing: Int)
    case sharesMissing(checkValues: [[UInt8]])
}

extension BackupEffect: EffectArea {
    var text: String {
        switch self {
        case .begun(let backup, let location, let shares): "backup \(backup) begun: to \(location), shares to \(shares)"
        case .finished(let backup, let keys, let location, let isConfirmed):
            "backup \(backup) is whole: \(keys) keys, at \(location)\(isConfirmed ? "" : Self.caveat)"
        case .expected(0): "no backups are expected"
        case .expected(let interval): "backups are expected every \(interval) ms"
        case .custodiansSet(let required, let members): "custodians: \(required) of [\(EffectText.commas(members))]"
        case .destinationSet(let location, let jurisdictions):
            "destination \(location) is under \(EffectText.commas(jurisdictions))"
        case .destinationRemoved(let location): "destination \(location) removed"
        case .shareWiped(let checkValue, let custodian):
            "share of epoch key \(EffectText.hex(checkValue)) wiped by \(custodian)"
        case .sharesReported(let present, let missing): "shares reported: \(present) present, \(missing) missing"
        case .sharesMissing(let checkValues): "missing [\(EffectText.commas(checkValues.map(EffectText.hex)))]"
        }
    }

    static let forms: [Form] = fixed([.expected(everyMilliseconds: 0)]) + withValues

    private static let caveat = "; no quorum has confirmed its revocations"

    private static let withValues: [Form] = [
        Form("backup % begun: to ~, shares to ~") { .begun(backup: $0[0], location: $0[1], sharesLocation: $0[2]) },
        Form("backup % is whole: # keys, at ~\(caveat)") {
            .finished(backup: $0[0], keys: $0.number(1), location: $0[2], hasConfirmedRevocations: false)
        },
        Form("backup % is whole: # keys, at ~") {
            .finished(backup: $0[0], keys: $0.number(1), location: $0[2], hasConfirmedRevocations: true)
        },
        Form("backups are expected every # ms") { .expected(everyMilliseconds: $0.number(0)) },
        Form("custodians: # of [*]") { .custodiansSet(required: $0.number(0), members: $0.list(1)) },
        Form("destination ~ is under *") { fields in
            // A jurisdiction is one word. Otherwise `is under` belongs to the location of a removal.
            let jurisdictions = fields.list(1)
            guard !jurisdictions.contains(where: { $0.contains(" ") }) else { return nil }
            return .destinationSet(location: fields[0], jurisdictions: jurisdictions)
        },
        Form("destination ~ removed") { .destinationRemoved(location: $0[0]) },
        Form("share of epoch key % wiped by ~") { .shareWiped(checkValue: $0.bytes(0), custodian: $0[1]) },
        Form("shares reported: # present, # missing") { .sharesReported(present: $0.number(0), missing: $0.number(1)) },
        Form("missing [*]") { fields in
            .sharesMissing(checkValues: fields.list(0).map { Hexadecimal.decode($0) ?? [] })
        },
    ]
}
