import Bytes
import ServiceCore

/// The stored mount, whose name is its path.
package struct MountRow: ResourceModel {
    package static let kindName = "mount"
    private static let format: UInt8 = 1

    let engine: Mount.Engine
    let settings: MountSettings
    let createdAt: Int64
    let isClosed: Bool

    init(_ mount: Mount) {
        engine = mount.engine
        settings = mount.settings
        createdAt = mount.createdAt
        isClosed = mount.isClosed
    }

    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.expect([Self.format]), let flags = reader.take(4), let createdAt = reader.integer(Int64.self),
            let defaultLease = reader.integer(Int64.self), let maximumLease = reader.integer(Int64.self)
        else { return nil }
        var texts: [String] = []
        while !reader.isAtEnd {
            guard let field = reader.field() else { return nil }
            texts.append(String(decoding: field, as: UTF8.self))
        }
        guard texts.count >= 2, texts.count.isMultiple(of: 2), let engine = Mount.Engine(rawValue: texts[0]) else {
            return nil
        }
        var settings = MountSettings(description: texts[1])
        settings.defaultLeaseSeconds = defaultLease
        settings.maximumLeaseSeconds = maximumLease
        settings.isLocal = flags[1] != 0
        settings.isSealWrapped = flags[2] != 0
        settings.isMarkedHidden = flags[3] != 0
        for index in stride(from: 2, to: texts.count, by: 2) { settings.options[texts[index]] = texts[index + 1] }
        self.engine = engine
        self.settings = settings
        self.createdAt = createdAt
        isClosed = flags[0] != 0
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        for flag in [isClosed, settings.isLocal, settings.isSealWrapped, settings.isMarkedHidden] {
            bytes.append(flag ? 1 : 0)
        }
        bytes.append(bigEndian: createdAt)
        bytes.append(bigEndian: settings.defaultLeaseSeconds)
        bytes.append(bigEndian: settings.maximumLeaseSeconds)
        let options = settings.options.sorted { $0.key < $1.key }.flatMap { [$0.key, $0.value] }
        for text in [engine.rawValue, settings.description] + options {
            bytes.append(bigEndian: UInt16(clamping: text.utf8.count))
            bytes += text.utf8
        }
        return bytes
    }
}

/// A row that every addition of a tenant writes, so that two additions never both pass the checks of names and count.
struct MountGuard: ResourceModel {
    static let kindName = MountRow.kindName
    /// No mount has this path, and it sorts before all that do.
    static let name = "+additions"

    init() {}
    init?(body: [UInt8]) { guard body == [0] else { return nil } }

    var body: [UInt8] { [0] }
}
