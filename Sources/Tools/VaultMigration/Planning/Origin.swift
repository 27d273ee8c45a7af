import Bytes
import KeyCrypto

/// The first bytes of a SHA-256. It stands for something that a further run only has to compare.
struct Digest: Equatable, Sendable {
    static let size = 16
    static let zero = Digest(bytes: [UInt8](repeating: 0, count: size))

    let bytes: [UInt8]
}

extension Digest {
    init(of content: [UInt8]) throws { bytes = Array(try SHA256Digest.hash(content).prefix(Self.size)) }

    init(of settings: KeySettings) throws {
        var content = [UInt8](bigEndian: settings.floor)
        content.append(bigEndian: settings.minimumEncryptionVersion)
        content.append(settings.allowsDeletion ? 1 : 0)
        try self.init(of: content)
    }

    init(of settings: KVSettings) throws {
        var content = [UInt8](bigEndian: settings.maximumVersions)
        content.append(settings.requiresCheckAndSet ? 1 : 0)
        content.append(bigEndian: settings.deleteVersionAfter)
        let entries = settings.customMetadata.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
        for text in entries.flatMap({ [$0.name, $0.value] }) {
            content.append(bigEndian: UInt64(text.utf8.count))
            content += text.utf8
        }
        try self.init(of: content)
    }
}

/// What a key or a secret was at the source when it last moved. Nodes store it with each import and never read it.
///
/// A further run compares both sides with it, and so knows which of them has changed. The command therefore needs no
/// state of its own, and any machine can continue a migration.
struct Origin: Equatable, Sendable {
    private static let format: UInt8 = 1

    /// Of the UUID of the source's mount.
    var source: Digest
    /// The newest version of a secret that has moved. A key's versions tell this themselves.
    var version: UInt32 = 0
    var settings = Digest.zero

    var bytes: [UInt8] {
        var bytes = [Self.format] + source.bytes
        bytes.append(bigEndian: version)
        return bytes + settings.bytes
    }
}

extension Origin {
    /// Nil for what no migration has made.
    init?(_ bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        guard reader.expect([Self.format]), let source = reader.take(Digest.size),
            let version = reader.integer(UInt32.self), let settings = reader.take(Digest.size), reader.isAtEnd
        else { return nil }
        self.init(source: Digest(bytes: source), version: version, settings: Digest(bytes: settings))
    }

    /// Throws unless the item that has these bytes came from this source.
    init(_ bytes: [UInt8], requiring source: Digest) throws(Problem) {
        guard let origin = Origin(bytes) else {
            throw Problem(.nameTaken, "it exists here, and did not come from Vault")
        }
        guard origin.source == source else {
            throw Problem(.otherSource, "it came from another Vault, namespace or mount")
        }
        self = origin
    }
}

/// Which side has changed something since the last run.
enum Change {
    /// Both sides are equal, also if both have made the same change.
    case neither
    case atSource, here, onBothSides

    init(source: Digest, here: Digest, lastRun: Digest) {
        if source == here {
            self = .neither
        } else if here == lastRun {
            self = .atSource
        } else {
            self = source == lastRun ? .here : .onBothSides
        }
    }
}
