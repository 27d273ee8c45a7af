import FoundationEssentials
import KeyModel
import SwiftProtobuf

extension TransitSettings {
    init(_ row: ProtoTransitSettingsRow) {
        self.init()
        spelling = row.spelling
        isDerived = row.derived
        macKeySize = row.macKeySize
        allowsDeletion = row.deletionAllowed
        minimumEncryptionVersion = row.minimumEncryptionVersion
        origin = [UInt8](row.origin)
        awaitedVersion = row.awaitedVersion
    }

    var proto: ProtoTransitSettingsRow {
        var row = ProtoTransitSettingsRow()
        row.spelling = spelling
        row.derived = isDerived
        row.macKeySize = macKeySize
        row.deletionAllowed = allowsDeletion
        row.minimumEncryptionVersion = minimumEncryptionVersion
        row.origin = Data(origin)
        row.awaitedVersion = awaitedVersion
        return row
    }
}

extension TransitCommand {
    init(_ row: ProtoTransitCommandRow) throws(CodecError) {
        let versions = try row.versions.map(Version.init(_:))
        let step: Step
        switch row.kind {
        case 1: step = .create(try Creation(row, versions: versions))
        case 2: step = .configure(Change(row.change))
        case 3: step = .rotate(KeyVersionNumber(row.number), try WrappedKeyMaterial(row.wrapped))
        case 4: step = .addVersions(versions, expectedGeneration: row.expectedGeneration)
        case 5: step = .trim(below: KeyVersionNumber(row.number), wait: row.wait)
        case 6: step = .delete(wait: row.wait)
        default: throw CodecError("a transit command is of a kind that is not known here")
        }
        self.init(step, of: try required(KeyID(row.key), "a key's id"))
    }

    var proto: ProtoTransitCommandRow {
        var row = ProtoTransitCommandRow()
        row.key = Data(key.bytes)
        switch step {
        case .create(let creation):
            row.kind = 1
            creation.write(to: &row)
        case .configure(let change):
            row.kind = 2
            row.change = change.proto
        case .rotate(let number, let wrapped):
            row.kind = 3
            row.number = number.rawValue
            row.wrapped = wrapped.proto
        case .addVersions(let versions, let expected):
            row.kind = 4
            row.versions = versions.map(\.proto)
            row.expectedGeneration = expected
        case .trim(let number, let wait):
            row.kind = 5
            row.number = number.rawValue
            row.wait = wait
        case .delete(let wait):
            row.kind = 6
            row.wait = wait
        }
        return row
    }
}

extension TransitCommand.Creation {
    fileprivate init(_ row: ProtoTransitCommandRow, versions: [TransitCommand.Version]) throws(CodecError) {
        var specification = KeySpecification(try Algorithm(number: row.algorithm))
        if row.hasSpecification { try specification.read(row.specification) }
        self.init(name: try KeyName(row.name), specification: specification, versions: versions)
        settings = TransitSettings(row.settings)
        change = TransitCommand.Change(row.change)
        if row.hasRequirement { requirement = try ResourceChange(row.requirement) }
    }

    fileprivate func write(to row: inout ProtoTransitCommandRow) {
        row.name = name.proto
        row.algorithm = specification.algorithm.number
        if let rest = specification.proto { row.specification = rest }
        row.versions = versions.map(\.proto)
        row.settings = settings.proto
        row.change = change.proto
        if let requirement { row.requirement = requirement.proto }
    }
}

extension TransitCommand.Version {
    fileprivate init(_ row: ProtoTransitCommandRow.Version) throws(CodecError) {
        self.init(
            KeyVersionNumber(row.number), wrapped: try WrappedKeyMaterial(row.wrapped),
            createdInVaultAt: row.hasCreatedInVaultAt ? row.createdInVaultAt : nil,
            fingerprint: [UInt8](row.fingerprint))
    }

    fileprivate var proto: ProtoTransitCommandRow.Version {
        var row = ProtoTransitCommandRow.Version()
        row.number = number.rawValue
        row.wrapped = wrapped.proto
        if let createdInVaultAt { row.createdInVaultAt = createdInVaultAt }
        row.fingerprint = Data(fingerprint)
        return row
    }
}

extension TransitCommand.Change {
    fileprivate init(_ row: ProtoTransitCommandRow.Change) {
        self.init()
        if row.hasFloor { floor = KeyVersionNumber(row.floor) }
        if row.hasMinimumEncryptionVersion { minimumEncryptionVersion = row.minimumEncryptionVersion }
        if row.hasDeletionAllowed { allowsDeletion = row.deletionAllowed }
        if row.hasRotationAge { rotationAge = row.rotationAge }
        if row.hasOrigin { origin = [UInt8](row.origin) }
    }

    fileprivate var proto: ProtoTransitCommandRow.Change {
        var row = ProtoTransitCommandRow.Change()
        if let floor { row.floor = floor.rawValue }
        if let minimumEncryptionVersion { row.minimumEncryptionVersion = minimumEncryptionVersion }
        if let allowsDeletion { row.deletionAllowed = allowsDeletion }
        if let rotationAge { row.rotationAge = rotationAge }
        if let origin { row.origin = Data(origin) }
        return row
    }
}
