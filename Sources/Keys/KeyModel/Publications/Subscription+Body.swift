import Bytes
import Sovereignty

/// The stored form of a subscription. docs/reference/formats.md has the layout.
extension Subscription {
    private static let format: UInt8 = 1

    /// Nil without a resource, and for a resource that is no subscription.
    package init?(stored resource: Resource?) {
        guard let resource, let read = Self(body: resource.body), Self.id(of: read.name) == resource.id else {
            return nil
        }
        self = read
    }

    /// Nil for bytes that `body` cannot have made.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.expect([Self.format]), let name = reader.keyName(), let partner = reader.utf8Field(),
            NameRules.isName(partner), let cluster = reader.field(), let source = reader.keyName(),
            let createdAt = reader.date(), let serial = reader.integer(UInt64.self)
        else { return nil }
        self.init(name: name, partner: partner, cluster: cluster, source: source, createdAt: createdAt, serial: serial)
        guard readProgress(from: &reader), readWipe(from: &reader), self.body == body else { return nil }
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        bytes.append(sized: name.description.utf8)
        bytes.append(sized: partner.utf8)
        bytes.append(sized: cluster)
        bytes.append(sized: source.description.utf8)
        bytes.append(bigEndian: createdAt)
        bytes.append(bigEndian: serial)
        bytes.append(sized: key?.bytes ?? [])
        bytes.append(bigEndian: ownerStatus?.rawValue ?? 0)
        let position = [ownerPosition.generation, ownerPosition.term, ownerPosition.index]
        for number in position + [revision.publication, revision.generation, changeIndex] {
            bytes.append(bigEndian: number)
        }
        for flag in [isDisabledHere, isDisabledByOwner, hasDiverged, isRemoved] { bytes.append(flag ? 1 : 0) }
        guard let wipe else { return bytes }
        bytes += [wipe.cause.rawValue, wipe.isAcknowledged ? 1 : 0]
        bytes.append(bigEndian: wipe.destruction.unusableSince)
        bytes.append(bigEndian: wipe.destruction.lastEpoch.rawValue)
        bytes.append(bigEndian: wipe.destruction.backupRetention)
        return bytes
    }

    private mutating func readProgress(from reader: inout ByteReader<[UInt8]>) -> Bool {
        guard let id = reader.field(), let status = reader.integer(UInt32.self) else { return false }
        let numbers = (0..<6).compactMap { _ in reader.integer(UInt64.self) }
        let flags = (0..<4).compactMap { _ in reader.flag() }
        guard numbers.count == 6, flags.count == 4 else { return false }
        key = KeyID(id)
        ownerStatus = PullAnswer.Status(rawValue: status)
        ownerPosition = HistoryPosition(generation: numbers[0], term: numbers[1], index: numbers[2])
        revision = KeyRevision(publication: numbers[3], generation: numbers[4])
        changeIndex = numbers[5]
        isDisabledHere = flags[0]
        isDisabledByOwner = flags[1]
        hasDiverged = flags[2]
        isRemoved = flags[3]
        return true
    }

    private mutating func readWipe(from reader: inout ByteReader<[UInt8]>) -> Bool {
        guard !reader.isAtEnd else { return !isRemoved }
        guard let cause = reader.integer(UInt8.self).flatMap(WipeCause.init), let isAcknowledged = reader.flag(),
            let wipedAt = reader.date(), let epoch = reader.integer(UInt32.self), let retention = reader.date()
        else { return false }
        let destruction = Destruction(at: wipedAt, lastEpoch: EpochNumber(epoch), backupRetention: retention)
        wipe = Wipe(cause: cause, destruction: destruction, isAcknowledged: isAcknowledged)
        return true
    }
}

extension ByteReader<[UInt8]> {
    fileprivate mutating func keyName() -> KeyName? { utf8Field().flatMap { try? KeyName(validating: $0) } }

    fileprivate mutating func date() -> Int64? { integer(Int64.self).flatMap { Milliseconds.isDate($0) ? $0 : nil } }
}
