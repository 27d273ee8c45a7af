import Bytes

/// Names a secret from its creation to its removal, or the value of one version. The proposer draws it.
package typealias SecretID = KeyID

/// The body of a resource of the kind `secret`, whose name is the secret's path. Times are nanoseconds since 1970.
package struct Secret: Hashable, Sendable {
    private static let format: UInt8 = 1

    package let id: SecretID
    package var createdAt: Int64
    package var updatedAt: Int64
    package var settings = SecretSettings()
    /// Whether a resource of the kind `secretMetadata` has the same name.
    package var hasMetadata = false
    /// Whether a resource of the kind `secretSchedule` has the same name, or may be restored under it.
    package var hasSchedule = false
    /// What the latest import has noted.
    package var origin: [UInt8] = []
    /// The kept versions, oldest first. Their numbers have no gaps.
    package var versions: [SecretVersion] = []

    package init(id: SecretID, createdAt: Int64) {
        self.id = id
        self.createdAt = createdAt
        updatedAt = createdAt
    }

    /// Zero while the secret has no version.
    package var currentVersion: UInt64 { versions.last?.number ?? 0 }

    /// Zero stands for the current version. Nil if the secret never had the version, or has dropped it.
    package func version(_ number: UInt64) -> SecretVersion? {
        guard number != 0 else { return versions.last }
        guard let first = versions.first?.number, (first...currentVersion).contains(number) else { return nil }
        return versions[Int(number - first)]
    }

    /// Marks these versions as destroyed. Returns those of them that had a value.
    @discardableResult
    package mutating func destroy(_ numbers: VersionSet) -> [SecretVersion] {
        var destroyed: [SecretVersion] = []
        for place in versions.indices where !versions[place].isDestroyed && numbers.contains(versions[place].number) {
            destroyed.append(versions[place])
            versions[place].isDestroyed = true
        }
        return destroyed
    }

    /// Nil for bytes that no release has written.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.integer(UInt8.self) == Self.format, let id = reader.secretID(),
            let createdAt = reader.integer(Int64.self), let updatedAt = reader.integer(Int64.self),
            let settings = SecretSettings(reading: &reader), let flags = reader.integer(UInt8.self), flags < 4,
            let origin = reader.field(), let first = reader.integer(UInt64.self),
            let count = reader.integer(UInt16.self), count <= SecretLimits.versions, (first == 0) == (count == 0),
            first <= UInt64(Int64.max)
        else { return nil }
        self.init(id: id, createdAt: createdAt)
        self.updatedAt = updatedAt
        self.settings = settings
        hasMetadata = flags & 1 != 0
        hasSchedule = flags & 2 != 0
        self.origin = origin
        versions.reserveCapacity(Int(count) + 1)
        for number in first..<first + UInt64(count) {
            guard let version = SecretVersion(number: number, reading: &reader) else { return nil }
            versions.append(version)
        }
        guard reader.isAtEnd else { return nil }
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        bytes.reserveCapacity(64 + origin.count + versions.count * SecretVersion.storedBytes)
        bytes.append(id: id)
        bytes.append(bigEndian: createdAt)
        bytes.append(bigEndian: updatedAt)
        settings.write(to: &bytes)
        var flags: UInt8 = hasMetadata ? 1 : 0
        if hasSchedule { flags |= 2 }
        bytes.append(flags)
        bytes.append(sized: origin)
        bytes.append(bigEndian: versions.first?.number ?? 0)
        bytes.append(bigEndian: UInt16(clamping: versions.count))
        for version in versions { version.write(to: &bytes) }
        return bytes
    }
}

/// What a secret knows of one version. Times are nanoseconds since 1970.
package struct SecretVersion: Hashable, Sendable {
    fileprivate static let storedBytes = 41

    package let number: UInt64
    /// Names the resource that has the value. The high half is equal for all attempts of one write.
    package let id: SecretID
    package let createdAt: Int64
    /// Zero for none. It can be in the future.
    package var deletionTime: Int64 = 0
    /// Set by a deletion, so that it also holds at a node whose clock is behind `deletionTime`.
    package var wasDeleted = false
    package var isDestroyed = false
    /// When an import has added the version, in milliseconds since 1970. Its other dates are the source's.
    package var importedAt: Int64?

    package var isImported: Bool { importedAt != nil }
    /// When the placement has stored the version, in milliseconds since 1970.
    package var writtenAt: Int64 { importedAt ?? createdAt / 1_000_000 }

    package init(number: UInt64, id: SecretID, createdAt: Int64) {
        self.number = number
        self.id = id
        self.createdAt = createdAt
    }

    /// `now` is in milliseconds since 1970.
    package func isDeleted(at now: Int64) -> Bool {
        wasDeleted || deletionTime != 0 && deletionTime <= Milliseconds.nanoseconds(now)
    }

    /// `now` is in milliseconds since 1970.
    package func isReadable(at now: Int64) -> Bool { !isDestroyed && !isDeleted(at: now) }

    /// Reads the form in which an idempotency record keeps the answer to a write.
    package init?(outcome bytes: [UInt8]) {
        var reader = ByteReader(bytes)
        guard let number = reader.integer(UInt64.self) else { return nil }
        self.init(number: number, reading: &reader)
        guard reader.isAtEnd else { return nil }
    }

    package var outcomeBytes: [UInt8] {
        var bytes = [UInt8](bigEndian: number)
        write(to: &bytes)
        return bytes
    }

    fileprivate init?(number: UInt64, reading reader: inout ByteReader<[UInt8]>) {
        guard let id = reader.secretID(), let createdAt = reader.integer(Int64.self),
            let deletionTime = reader.integer(Int64.self), let flags = reader.integer(UInt8.self), flags < 8
        else { return nil }
        self.init(number: number, id: id, createdAt: createdAt)
        self.deletionTime = deletionTime
        wasDeleted = flags & 1 != 0
        isDestroyed = flags & 2 != 0
        guard flags & 4 != 0 else { return }
        guard let importedAt = reader.integer(Int64.self) else { return nil }
        self.importedAt = importedAt
    }

    fileprivate func write(to bytes: inout [UInt8]) {
        bytes.append(id: id)
        bytes.append(bigEndian: createdAt)
        bytes.append(bigEndian: deletionTime)
        var flags: UInt8 = wasDeleted ? 1 : 0
        if isDestroyed { flags |= 2 }
        if isImported { flags |= 4 }
        bytes.append(flags)
        if let importedAt { bytes.append(bigEndian: importedAt) }
    }
}

extension Milliseconds {
    /// The same time in nanoseconds. A date after the year 2262 becomes the last one that fits.
    package static func nanoseconds(_ milliseconds: Int64) -> Int64 {
        min(max(milliseconds, 0), .max / 1_000_000) * 1_000_000
    }
}
