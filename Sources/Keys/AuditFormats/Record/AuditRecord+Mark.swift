package import KeyModel

/// A record stores its mark in the field `door`, between the protocol and the trace, as ` @PLACE REDO`. So the
/// exporters and verifiers of every release read a record that has a mark.
extension ChangeMark {
    var storedText: String { " @\(placeText) \(redo.text)" }

    /// Splits a door, without its trace, into the protocol and the mark. Nil unless `storedText` has made its end.
    package static func split(door: String) -> (door: String, mark: ChangeMark)? {
        let bytes = door.utf8
        guard let space = bytes.firstIndex(of: UInt8(ascii: " ")), bytes[space...].starts(with: " @".utf8) else {
            return nil
        }
        let texts = bytes[space...].dropFirst(2).split(
            separator: UInt8(ascii: " "), maxSplits: 1, omittingEmptySubsequences: false
        ).map { String(decoding: $0, as: UTF8.self) }
        guard texts.count == 2, let mark = ChangeMark(placeText: texts[0], redoText: texts[1]) else { return nil }
        return (String(decoding: bytes[..<space], as: UTF8.self), mark)
    }
}

extension AuditRecord {
    /// Undoes `storedDoor`. Any other text stays in `door`, so that the record keeps its bytes.
    mutating func takeApartDoor() {
        takeTraceParentFromDoor()
        guard mark == nil, let found = ChangeMark.split(door: door) else { return }
        (door, mark) = found
    }
}
