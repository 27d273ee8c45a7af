import Bytes

/// The header `traceparent` of W3C Trace Context: the trace that a request belongs to, and the caller's span in it.
///
/// Claviger makes no spans. It writes the value down and passes it on, and decides nothing by it. The value holds only
/// numbers, so a copy allocates nothing and no text of a caller gets into a log through it.
package struct TraceParent: Hashable, Sendable {
    package static let header = "traceparent"
    /// The bytes of `text`.
    package static let length = 55
    /// Where the digits of the trace ID stand in `text`.
    package static let traceIDRange = 3..<35
    /// The example of the standard, for messages.
    package static let example = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

    /// The trace of the work that this task does. Clients send it with each call.
    @TaskLocal package static var current: TraceParent?

    private let traceHigh: UInt64
    private let traceLow: UInt64
    private let parent: UInt64
    private let flags: UInt8

    /// Nil for a value that the standard tells a receiver to ignore. A later version is read as far as version 0 goes.
    package init?(_ text: String) {
        let bytes = Array(text.utf8.prefix(Self.length + 1))
        let dash = UInt8(ascii: "-")
        guard bytes.count >= Self.length, bytes[2] == dash, bytes[35] == dash, bytes[52] == dash,
            let version = Self.number(bytes[0..<2]), let traceHigh = Self.number(bytes[3..<19]),
            let traceLow = Self.number(bytes[19..<35]), let parent = Self.number(bytes[36..<52]),
            let flags = Self.number(bytes[53..<55])
        else { return nil }
        let endsProperly = bytes.count == Self.length || (version > 0 && bytes[Self.length] == dash)
        guard endsProperly, version != 0xFF, traceHigh != 0 || traceLow != 0, parent != 0 else { return nil }
        self.traceHigh = traceHigh
        self.traceLow = traceLow
        self.parent = parent
        // Of a later version's flags, only `sampled` is known to mean the same.
        self.flags = UInt8(version == 0 ? flags : flags & 1)
    }

    /// Nil unless a request has the header exactly once, since two values would name two traces.
    package init?(headerValues values: [String]) {
        guard values.count == 1 else { return nil }
        self.init(values[0])
    }

    /// The header's value in version 0.
    package var text: String {
        "00-\(traceID)-\(Hexadecimal.encode([UInt8](bigEndian: parent)))-\(Hexadecimal.encode([flags]))"
    }

    /// The 32 hexadecimal digits by which tracing systems name the trace.
    package var traceID: String {
        var bytes = [UInt8](bigEndian: traceHigh)
        bytes.append(bigEndian: traceLow)
        return Hexadecimal.encode(bytes)
    }

    /// Whether some value has this `traceID`.
    package static func isTraceID(_ text: String) -> Bool {
        TraceParent("00-\(text)-0000000000000001-00")?.traceID == text
    }

    /// The standard allows no capitals.
    private static func number(_ digits: ArraySlice<UInt8>) -> UInt64? {
        var number: UInt64 = 0
        for digit in digits {
            let isCapital = digit >= UInt8(ascii: "A") && digit <= UInt8(ascii: "F")
            guard !isCapital, let value = Hexadecimal.value(of: digit) else { return nil }
            number = number << 4 | UInt64(value)
        }
        return number
    }
}
