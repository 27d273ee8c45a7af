import KeyModel

/// What a node notes about its audit log, its reports, its seals and its callers.
package enum NodeEffect: Hashable, Sendable {
    // The audit log
    case head(HeadStatement)
    case detail(label: String, part: Int, of: Int, text: String)
    case gap(entries: ClosedRange<UInt64>, group: UInt64)
    /// The record inside a log entry could not be read.
    case unreadableChange(principal: String)
    case resumed(refusedRecords: UInt64)
    case pruned(ClosedRange<Int64>)
    case nothingPruned
    /// The approvers are asked for records that are younger than the minimum retention. The age is in milliseconds.
    case earlyPrune(olderThan: Int64)

    // Reports
    case reportBegun(id: [UInt8], kind: String, index: UInt64)
    case drillReported(passed: Bool, digest: [UInt8])

    // Seals
    case unsealed(by: String)
    /// A command about these seals. With `isIncomplete`, the node still has to write their files.
    case seals([String], isIncomplete: Bool)
    case sealRewrapped(String, fromKeyVersion: String, to: String)
    case sealKeyRenamed(String)
    /// A rewrap has replaced a copy of the root key that the key service had not bound to the node.
    case sealBound(String)

    // Callers
    case anomaly(isFlagged: Bool, score: Int, signals: [String])
    case authenticationsRefused(count: UInt64, fromFurtherSources: Bool, lastCause: String)
}

extension NodeEffect: EffectArea {
    var text: String {
        switch self {
        case .head(let statement): statement.text
        case .detail(let label, let part, let count, let text): "\(label), part \(part) of \(count): \(text)"
        case .gap(let entries, let group):
            "entries \(entries.lowerBound) to \(entries.upperBound) of group \(group) \(Self.causeOfGap)"
        case .unreadableChange(let principal): "a change by \(principal)"
        case .resumed(let refused): "\(refused) records were refused"
        case .pruned(let sequences): "records \(sequences.lowerBound) to \(sequences.upperBound) pruned"
        case .nothingPruned: "nothing pruned"
        case .earlyPrune(let age):
            "prune of records older than \(AuditRetention.text(age)), inside the minimum retention"
        case .reportBegun(let id, let kind, let index): "report \(EffectText.hex(id)): \(kind) at index \(index)"
        case .drillReported(let passed, let digest):
            "report on a drill that \(passed ? "passed" : "failed"), SHA-256 \(EffectText.hex(digest))"
        case .unsealed(let seal): "unsealed by \(seal)"
        case .seals(let names, let isIncomplete): EffectText.commas(names) + (isIncomplete ? Self.filesLeft : "")
        case .sealRewrapped(let seal, let former, let version): "\(seal): from key version \(former) to \(version)"
        case .sealKeyRenamed(let seal): "\(seal): the key has a new name"
        case .sealBound(let seal): "\(seal): the root key is now bound to the node"
        case .anomaly(let isFlagged, let score, let signals):
            "\(isFlagged ? "flagged" : "not flagged"), score \(score): \(EffectText.commas(signals))"
        case .authenticationsRefused(let count, let fromFurtherSources, let cause):
            "\(count) refused\(fromFurtherSources ? " from further sources" : ""); the last: \(cause)"
        }
    }

    static let forms: [Form] = fixed([.nothingPruned]) + ofLog + ofSeals + ofCallers

    private static let causeOfGap = "have no rows here: they came by a snapshot, or a recovery dropped them"
    private static let filesLeft = "; files are still to be written"
    private static let sealCommands: Set<String> = [
        "unseal", "proveSeals", "addSeal", "removeSeals", "rotateRootKey", "rewrapSeals",
    ]

    private static let ofLog: [Form] = [
        Form("format=*") { HeadStatement(text: $0.clause).map(Self.head) },
        Form("*, part # of #: ~", of: [AuditDetail.action]) {
            .detail(label: $0[0], part: $0.number(1), of: $0.number(2), text: $0[3])
        },
        Form("entries # to # of group # \(causeOfGap)") { fields in
            range(in: fields).map { .gap(entries: $0, group: fields.number(2)) }
        },
        Form("a change by *") { .unreadableChange(principal: $0[0]) },
        Form("# records were refused") { .resumed(refusedRecords: $0.number(0)) },
        Form("records # to # pruned") { range(in: $0).map(Self.pruned) },
        Form("prune of records older than #%, inside the minimum retention") { fields in
            let units: [String: Int64] = [
                "d": Milliseconds.day, "h": Milliseconds.hour, "m": Milliseconds.minute, "s": 1000,
            ]
            return .earlyPrune(olderThan: fields.number(0) &* units[fields[1], default: 1])
        },
        Form("report %: % at index #") { .reportBegun(id: $0.bytes(0), kind: $0[1], index: $0.number(2)) },
        Form("report on a drill that %, SHA-256 %") { .drillReported(passed: $0[0] == "passed", digest: $0.bytes(1)) },
    ]

    private static let ofSeals: [Form] = [
        Form("unsealed by *") { .unsealed(by: $0[0]) },
        Form("%: from key version * to *", of: ["rewrapSeals"]) {
            .sealRewrapped($0[0], fromKeyVersion: $0[1], to: $0[2])
        },
        Form("%: the key has a new name", of: ["rewrapSeals"]) { .sealKeyRenamed($0[0]) },
        Form("%: the root key is now bound to the node", of: ["rewrapSeals"]) { .sealBound($0[0]) },
        Form("~\(filesLeft)", of: sealCommands) { .seals($0.list(0), isIncomplete: true) },
        Form("~", of: sealCommands) { .seals($0.list(0), isIncomplete: false) },
    ]

    private static let ofCallers: [Form] = [
        Form("*, score #: *", of: ["anomaly"]) {
            .anomaly(isFlagged: $0[0] == "flagged", score: $0.number(1), signals: $0.list(2))
        },
        Form("# refused*; the last: ~") {
            .authenticationsRefused(count: $0.number(0), fromFurtherSources: !$0[1].isEmpty, lastCause: $0[2])
        },
    ]

    /// The range between the first two fields.
    private static func range<Number: FixedWidthInteger>(in fields: ClauseFields) -> ClosedRange<Number>? {
        let first: Number = fields.number(0)
        let last: Number = fields.number(1)
        return first <= last ? first...last : nil
    }
}
