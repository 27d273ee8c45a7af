package import KeyModel
import SwiftProtobuf

extension Succession: StoredRow {
    package init(_ proto: ProtoSuccessionRow) throws(CodecError) {
        self.init()
        isCopy = proto.isCopy
        hasBegun = proto.isBegun
        unrestored = try proto.unrestored.map(placementName)
        awaited = try proto.awaited.map(placementName)
    }

    package var proto: ProtoSuccessionRow {
        var row = ProtoSuccessionRow()
        row.isCopy = isCopy
        row.isBegun = hasBegun
        row.unrestored = unrestored.map(\.rawValue)
        row.awaited = awaited.map(\.rawValue)
        return row
    }
}

extension SuccessionCommand {
    init(_ row: ProtoDirectoryCommandRow.NoteRestore) throws(CodecError) {
        self = .noteRestore(
            try placementName(row.placement), beside: try row.beside.map(placementName), asCopy: row.asCopy)
    }

    var proto: ProtoDirectoryCommandRow.OneOf_Body {
        switch self {
        case .forgoRestore(let name): return .forgoRestore(name.rawValue)
        case .noteRestore(let name, let others, let asCopy):
            var row = ProtoDirectoryCommandRow.NoteRestore()
            row.placement = name.rawValue
            row.beside = others.map(\.rawValue)
            row.asCopy = asCopy
            return .noteRestore(row)
        }
    }
}

private func placementName(_ stored: String) throws(CodecError) -> PlacementName {
    try legal(stored, PlacementName.init(_:))
}
