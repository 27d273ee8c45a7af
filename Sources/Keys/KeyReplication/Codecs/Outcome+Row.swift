import FoundationEssentials
import KeyModel

extension IdempotencyRecord: StoredRow {
    package init(_ proto: ProtoIdempotencyRow) throws(CodecError) {
        self.init(
            principal: proto.principal, key: [UInt8](proto.key), requestDigest: [UInt8](proto.requestDigest),
            outcome: try CommandOutcome(proto.outcome, of: [UInt8](proto.subject)), index: proto.index, at: proto.at)
    }

    package var proto: ProtoIdempotencyRow {
        var row = ProtoIdempotencyRow()
        row.principal = principal
        row.key = .init(key)
        row.requestDigest = .init(requestDigest)
        row.outcome = outcome.kind
        row.subject = .init(outcome.subject)
        row.index = index
        row.at = at
        return row
    }
}

extension CommandOutcome {
    fileprivate init(_ kind: UInt32, of subject: [UInt8]) throws(CodecError) {
        switch kind {
        case 1: self = .created(try Key(bytes: subject))
        case 2: self = .updated(try Key(bytes: subject))
        case 3: self = .accepted
        case 4: self = .epoch(try Epoch(bytes: subject))
        case 5:
            let refusal = try WordedRefusal(bytes: subject)
            self = .rejected(.worded(refusal.code, refusal.message))
        case 6: self = .rejected(.coded(try Refusal(bytes: subject)))
        case 7: self = .resources(generation: UInt64(truncatingIfNeeded: try Counter(bytes: subject).value))
        case 8: self = .secretVersion(try required(SecretVersion(outcome: subject), "the version of a secret"))
        default: throw CodecError("an outcome is of a kind that is not known here")
        }
    }

    var kind: UInt32 {
        switch self {
        case .created: 1
        case .updated: 2
        case .accepted: 3
        case .epoch: 4
        case .rejected(.worded): 5
        case .rejected(.coded): 6
        case .resources: 7
        case .secretVersion: 8
        }
    }

    var subject: [UInt8] {
        switch self {
        case .created(let key), .updated(let key): key.bytes
        case .accepted: []
        case .secretVersion(let version): version.outcomeBytes
        case .epoch(let epoch): epoch.bytes
        case .rejected(.worded(let code, let message)): WordedRefusal(code: code, message: message).bytes
        case .rejected(.coded(let refusal)): refusal.bytes
        case .resources(let generation): Counter(value: Int64(truncatingIfNeeded: generation)).bytes
        }
    }
}

/// Why a command was refused, as a row below feature level `codedRefusals`.
private struct WordedRefusal {
    var code: KMSError.Code
    var message: String
}

extension WordedRefusal: StoredRow {
    init(_ proto: ProtoRejectedRow) throws(CodecError) {
        self.init(code: try required(KMSError.Code(rawValue: proto.code), "a refusal's code"), message: proto.message)
    }

    var proto: ProtoRejectedRow {
        var row = ProtoRejectedRow()
        row.code = code.rawValue
        row.message = message
        return row
    }
}
