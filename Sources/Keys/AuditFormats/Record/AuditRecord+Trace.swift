import KeyModel
import TraceContext

/// A record stores its trace at the end of the field `door`, after a space. So there is one format, and the exporters
/// and verifiers of every release read a record that has a trace.
extension AuditRecord {
    /// The field `door` as it is stored.
    var storedDoor: String {
        let door = mark.map { self.door + $0.storedText } ?? door
        guard let traceParent else { return door }
        return "\(door) \(traceParent.text)"
    }

    /// Any other text stays in `door`, so that the record keeps its bytes.
    mutating func takeTraceParentFromDoor() {
        guard traceParent == nil, door.utf8.count > TraceParent.length else { return }
        let bytes = Array(door.utf8)
        let space = bytes.count - TraceParent.length - 1
        guard bytes[space...].starts(with: " 00-".utf8),
            let found = TraceParent(String(decoding: bytes[(space + 1)...], as: UTF8.self))
        else { return }
        door = String(decoding: bytes[..<space], as: UTF8.self)
        traceParent = found
    }
}
