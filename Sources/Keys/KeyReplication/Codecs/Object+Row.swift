import FoundationEssentials
import KeyModel
import SwiftProtobuf

extension ObjectRecord {
    init(_ proto: ProtoObjectRow) {
        self.init(Part(proto.main))
        ordinal = proto.ordinal
        if proto.hasPublicHalf { publicHalf = Part(proto.publicHalf) }
        guard proto.hasSecretFormat else { return }
        secretFormat = SecretFormat(type: proto.secretFormat.type, keyFormat: proto.secretFormat.keyFormat)
    }

    var proto: ProtoObjectRow {
        var row = ProtoObjectRow()
        row.ordinal = ordinal
        row.main = main.proto
        if let publicHalf { row.publicHalf = publicHalf.proto }
        if let secretFormat {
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

extension ObjectCommand {
    init(_ row: ProtoObjectCommandRow) throws(CodecError) {
        let name = try legal(row.key, KeyName.init(parsing:))
        switch row.kind {
        case 1: self = .activate(name)
        case 2: self = .setAttributes(name, isPublicHalf: row.publicHalf, row.attributes.map(KeyAttribute.init))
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
        }
        return row
    }
}
