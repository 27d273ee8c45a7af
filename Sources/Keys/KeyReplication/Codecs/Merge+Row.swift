import KeyModel

extension MergeStep {
    init(_ row: ProtoMergeStepRow) throws(CodecError) {
        switch row.kind {
        case 1: self = .key(try Key(row.key))
        case 2: self = .resources(try row.resources.map(ResourceChange.init(_:)))
        case 3: self = .facts(try row.facts.map(BackupItem.init(_:)))
        case 4: self = .branches(try row.branches.map(Branch.init(_:)))
        default: throw CodecError("a step of a merge is of a kind that is not known here")
        }
    }

    var proto: ProtoMergeStepRow {
        var row = ProtoMergeStepRow()
        switch self {
        case .key(let key):
            row.kind = 1
            row.key = key.proto
        case .resources(let changes):
            row.kind = 2
            row.resources = changes.map(\.proto)
        case .facts(let items):
            row.kind = 3
            row.facts = items.map(\.proto)
        case .branches(let branches):
            row.kind = 4
            row.branches = branches.map(\.proto)
        }
        return row
    }
}
