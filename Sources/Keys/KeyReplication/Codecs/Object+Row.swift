import FoundationEssentials
import KeyModel
import SwiftProtobuf

extension ObjectRecord {
    init(_ proto: ProtoObjectRow) throws(CodecError) {
        self.init(Part(proto.main))
        ordinal = proto.ordinal
        if proto.hasPublicHalf { publicHalf = Part(proto.publicHalf) }
        if proto.hasActivationDate { dates.activation = proto.activationDate }
        if proto.hasProcessStartDate { dates.processStart = proto.processStartDate }
        if proto.hasProtectStopDate { dates.protectStop = proto.protectStopDate }
        if proto.hasDeactivationDate { dates.deactivation = proto.deactivationDate }
        if proto.hasRevocation { revocation = ObjectRevocation(proto.revocation) }
        guard proto.hasSecretFormat else { return }
        let kind = try required(SecretFormat.Kind(rawValue: proto.secretFormat.kind), "the kind of a secret")
        secretFormat = SecretFormat(kind, type: proto.secretFormat.type, keyFormat: proto.secretFormat.keyFormat)
    }

    var proto: ProtoObjectRow {
        var row = ProtoObjectRow()
        row.ordinal = ordinal
        row.main = main.proto
        if let publicHalf { row.publicHalf = publicHalf.proto }
        if let date = dates.activation { row.activationDate = date }
        if let date = dates.processStart { row.processStartDate = date }
        if let date = dates.protectStop { row.protectStopDate = date }
        if let date = dates.deactivation { row.deactivationDate = date }
        if let revocation { row.revocation = revocation.proto }
        if let secretFormat {
            row.secretFormat.kind = secretFormat.kind.rawValue
            row.secretFormat.type = secretFormat.type
            row.secretFormat.keyFormat = secretFormat.keyFormat
        }
        return row
    }
}

extension ObjectRecord.Part {
    fileprivate init(_ proto: ProtoObjectRow.Part) {
        self.init(usageMask: UsageMask(rawValue: proto.usageMask), attributes: proto.attributes.map(KeyAttribute.init))
        changedAt = proto.changedAt
    }

    fileprivate var proto: ProtoObjectRow.Part {
        .with {
            $0.usageMask = usageMask.rawValue
            $0.changedAt = changedAt
            $0.attributes = attributes.map(\.proto)
        }
    }
}

extension KeyAttribute {
    fileprivate init(_ proto: ProtoAttributeRow) {
        self.init(name: proto.name, index: proto.index, type: proto.type, value: [UInt8](proto.value))
    }

    fileprivate var proto: ProtoAttributeRow {
        .with {
            $0.name = name
            $0.index = index
            $0.type = type
            $0.value = Data(value)
        }
    }
}

extension ObjectRevocation {
    fileprivate init(_ proto: ProtoObjectRow.Revocation) {
        self.init(code: proto.code, message: proto.message, occurredAt: proto.hasOccurredAt ? proto.occurredAt : nil)
    }

    fileprivate var proto: ProtoObjectRow.Revocation {
        .with {
            $0.code = code
            $0.message = message
            if let occurredAt { $0.occurredAt = occurredAt }
        }
    }
}

extension ReplacedObject {
    init(_ proto: ProtoReplacedObjectRow) throws(CodecError) {
        let name = try legal(proto.key, KeyName.init(parsing:))
        self.init(name, generation: proto.generation, link: KeyAttribute(proto.link))
    }

    var proto: ProtoReplacedObjectRow {
        .with {
            $0.key = name.description
            $0.generation = generation
            $0.link = link.proto
        }
    }
}

extension ObjectCommand {
    init(_ row: ProtoObjectCommandRow) throws(CodecError) {
        let name = try legal(row.key, KeyName.init(parsing:))
        switch row.kind {
        case 1: self = .activate(name)
        case 2: self = .setAttributes(name, isPublicHalf: row.publicHalf, row.attributes.map(KeyAttribute.init))
        case 3:
            self = .setDate(name, try required(ObjectDates.Kind(rawValue: row.dateName), "a date's name"), row.date)
        case 4: self = .revoke(name, isCompromised: row.compromised, ObjectRevocation(row.revocation))
        default: throw CodecError("a command about an object is of a kind that is not known here")
        }
    }

    var proto: ProtoObjectCommandRow {
        var row = ProtoObjectCommandRow()
        switch self {
        case .activate(let name):
            row.kind = 1
            row.key = name.description
        case .setAttributes(let name, let isPublicHalf, let attributes):
            row.kind = 2
            row.key = name.description
            row.publicHalf = isPublicHalf
            row.attributes = attributes.map(\.proto)
        case .setDate(let name, let kind, let date):
            row.kind = 3
            row.key = name.description
            row.dateName = kind.rawValue
            row.date = date
        case .revoke(let name, let isCompromised, let revocation):
            row.kind = 4
            row.key = name.description
            row.compromised = isCompromised
            row.revocation = revocation.proto
        }
        return row
    }
}
