import FoundationEssentials
import KeyModel

extension Refusal: StoredRow {
    /// Keeps a reason that this program does not know, so that the row is written back as it was.
    package init(_ proto: ProtoRefusalRow) throws(CodecError) {
        self.init(number: proto.reason, arguments: try proto.arguments.map(Argument.init(proto:)))
    }

    package var proto: ProtoRefusalRow {
        var row = ProtoRefusalRow()
        row.reason = number
        row.arguments = arguments.map(\.proto)
        return row
    }
}

extension Refusal.Argument {
    fileprivate init(proto: ProtoRefusalRow.Argument) throws(CodecError) {
        switch try required(proto.value, "an argument of a refusal") {
        case .key(let text): self = .key(try legal(text, KeyName.init(parsing:)))
        case .placement(let text): self = .placement(try legal(text, PlacementName.init(_:)))
        case .tenant(let text): self = .tenant(try legal(text, TenantName.init(_:)))
        case .name(let name): self = .name(name)
        case .names(let list): self = .names(list.names)
        case .alternatives(let list): self = .alternatives(list.names)
        case .version(let number): self = .version(KeyVersionNumber(number))
        case .epoch(let number): self = .epoch(EpochNumber(number))
        case .tenantKey(let number): self = .tenantKey(TenantKeyNumber(number))
        case .count(let count): self = .count(try required(Int(exactly: count), "a count in a refusal"))
        case .number(let number): self = .number(number)
        case .id(let bytes): self = .id([UInt8](bytes))
        case .detail(let row): self = .detail(try Refusal(row))
        }
    }

    fileprivate var proto: ProtoRefusalRow.Argument {
        var row = ProtoRefusalRow.Argument()
        switch self {
        case .key(let name): row.key = name.description
        case .placement(let name): row.placement = name.rawValue
        case .tenant(let name): row.tenant = name.rawValue
        case .name(let name): row.name = name
        case .names(let names): row.names.names = names
        case .alternatives(let names): row.alternatives.names = names
        case .version(let number): row.version = number.rawValue
        case .epoch(let number): row.epoch = number.rawValue
        case .tenantKey(let number): row.tenantKey = number.rawValue
        case .count(let count): row.count = Int64(count)
        case .number(let number): row.number = number
        case .id(let bytes): row.id = Data(bytes)
        case .detail(let refusal): row.detail = refusal.proto
        }
        return row
    }
}
