package import NIOCore
package import UnaryGRPC

/// Says that an answer comes from a replica that no quorum has confirmed within its staleness.
///
/// A reply of any type begins with it as the field 2047, which other clients skip. An error has it as a trailer.
package struct UnconfirmedMark: Hashable, Sendable {
    /// The tag of the field 2047 with a length, as its two bytes are sent.
    private static let tag: UInt16 = 0xFA7F
    private static let placementPrefix = "placement/"

    /// Nil for the directory.
    package let placement: String?

    package init(placement: String?) { self.placement = placement }

    init(text: String) {
        placement = text.hasPrefix(Self.placementPrefix) ? String(text.dropFirst(Self.placementPrefix.count)) : nil
    }

    /// Takes the mark off a reply. Nil if the reply has none.
    init?(removingFrom reply: inout ByteBuffer) {
        var rest = reply
        guard rest.readInteger(as: UInt16.self) == Self.tag, let length = rest.readInteger(as: UInt8.self),
            length < 128, let text = rest.readString(length: Int(length))
        else { return nil }
        self.init(text: text)
        reply = rest
    }

    /// The name of a placement is so short that one byte holds the length of this text.
    private var text: String { placement.map { Self.placementPrefix + $0 } ?? "directory" }

    /// The mark comes first, so that a client finds it without decoding the reply.
    package func added(to reply: ByteBuffer) -> ByteBuffer {
        var marked = ByteBuffer()
        marked.writeInteger(Self.tag)
        marked.writeInteger(UInt8(text.utf8.count))
        marked.writeString(text)
        marked.writeImmutableBuffer(reply)
        return marked
    }

    /// An error after which the caller asks another node is no answer, and stays as it is.
    package func added(to status: GRPCStatus) -> GRPCStatus {
        guard AttemptVerdict(status) == .final else { return status }
        var marked = status
        marked.metadata[ErrorMetadata.unconfirmed] = text
        return marked
    }
}
