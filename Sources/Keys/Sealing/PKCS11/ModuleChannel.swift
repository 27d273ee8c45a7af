import Bytes
import Glibc
import KeyCrypto

/// What a node asks of a module's process.
enum ModuleOperation: UInt8 {
    /// With the module's path, the token's label, 1 if the PIN was refused before or else 0, and the PIN.
    case logIn = 1
    /// With a key's handle, its kind, the preferred mechanism or nothing, and the root key.
    case encrypt
    /// With a key's handle, and the content of a slot.
    case decrypt
    /// With a kind of key, a label and an id. The answer has 8 bytes for each handle.
    case findKeys
    /// With a key's handle. The answer is its CKA_ID.
    case identify
}

/// The socket between a node and a module's process. Each message is one packet: a tag, then fields.
struct ModuleChannel {
    /// The tag of an answer that is no `SealError.Code`.
    static let success: UInt8 = 0
    /// Where the module's process finds its end.
    static let inherited: Int32 = 3
    private static let sizeLimit = 16 << 10

    let descriptor: Int32

    /// Returns whether the other end is still there.
    func send(_ tag: UInt8, _ fields: [[UInt8]]) -> Bool {
        var bytes = [tag]
        // An array that grew would leave copies behind.
        bytes.reserveCapacity(Self.sizeLimit)
        defer { bytes.wipe() }
        for field in fields {
            do { try bytes.append(field: field) } catch { return false }
        }
        while true {
            let count = Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL))
            if count >= 0 || errno != EINTR { return count == bytes.count }
        }
    }

    /// The next message; nil when the other end is gone or sends anything else.
    func receive() -> (tag: UInt8, fields: [[UInt8]])? {
        var bytes = [UInt8](repeating: 0, count: Self.sizeLimit)
        defer { bytes.wipe() }
        var count = -1
        repeat { count = recv(descriptor, &bytes, Self.sizeLimit, 0) } while count < 0 && errno == EINTR
        var reader = ByteReader(bytes.prefix(max(0, count)))
        guard let tag = reader.integer(UInt8.self) else { return nil }
        var fields: [[UInt8]] = []
        while !reader.isAtEnd {
            guard let field = reader.field() else { return nil }
            fields.append(field)
        }
        return (tag, fields)
    }

    /// Waits until there is a message or the other end is gone. Returns false if neither happens in time.
    func wait(for time: Duration) -> Bool {
        let deadline = ContinuousClock.now + time
        while true {
            var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            let count = poll(&entry, 1, Int32(max(0, (deadline - .now) / .milliseconds(1))))
            if count >= 0 || errno != EINTR { return count > 0 }
        }
    }
}
