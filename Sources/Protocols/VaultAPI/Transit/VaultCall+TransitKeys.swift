import HTTPFormats
import KeyModel
import NIOHTTP1
import ServiceCore
import Sovereignty
import StrictJSON
import TransitOperations

/// The routes below `keys/`, `export/` and `backup/`.
extension VaultCall {
    func listKeys() async throws -> VaultReply {
        let caller = try caller()
        let after = try parameters.text("after") ?? ""
        let limit = try parameters.integer("limit").flatMap { $0 > 0 ? $0 : nil } ?? .max
        let all = try await transit.list(in: mount(), of: caller.tenant, placement: caller.placement, context: context)
        let names = all.filter { NameRules.precedes(after, $0) }.prefix(limit)
        guard !names.isEmpty else { throw VaultError.notFound }
        return .data(JSON(["keys": .strings(Array(names))]))
    }

    func readKey() async throws -> VaultReply {
        let name = try transitKeyName()
        return try await transit.describe(name, in: context).reply(named: name, at: core.wallClock())
    }

    func createKey() async throws -> VaultReply {
        let name = try transitKeyName()
        let (key, isNew) = try await transit.create(name, in: mount(), as: parameters.newKey(), context: context)
        var reply = key?.reply(named: name, at: core.wallClock()) ?? VaultReply(.none, status: .ok)
        if !isNew { reply.warnings.append("key \(name.name) already existed") }
        return reply
    }

    func configureKey() async throws -> VaultReply {
        let name = try transitKeyName()
        try parameters.refuseExportFlags()
        var change = TransitCommand.Change()
        change.floor = try parameters.version("min_decryption_version").map { KeyVersionNumber(max($0, 1)) }
        change.minimumEncryptionVersion = try parameters.version("min_encryption_version")
        change.allowsDeletion = try parameters.bool("deletion_allowed")
        change.rotationAge = try parameters.rotationAge()
        return try await transit.configure(name, change, idempotencyKey: idempotencyKey(), in: context).reply(
            named: name, at: core.wallClock())
    }

    func rotateKey() async throws -> VaultReply {
        let name = try transitKeyName()
        return try await transit.rotate(name, idempotencyKey: idempotencyKey(), in: context).reply(
            named: name, at: core.wallClock())
    }

    func trimKey() async throws -> VaultReply {
        let name = try transitKeyName()
        guard let version = try parameters.version("min_available_version"), version > 0 else {
            throw VaultError.invalid("missing min_available_version: the minimum available version must be positive")
        }
        let key = try await transit.trim(
            name, below: KeyVersionNumber(version), idempotencyKey: idempotencyKey(), in: context)
        return key.reply(named: name, at: core.wallClock())
    }

    func deleteKey() async throws -> VaultReply {
        try head.target.refuseFolder()
        try await transit.delete(transitKeyName(), idempotencyKey: idempotencyKey(), in: context)
        return .noContent
    }

    /// Only public keys leave.
    func exportKey() async throws -> VaultReply {
        guard self[capture: "kind"] == "public-key" else { return try await refuseExport() }
        let name = try transitKeyName()
        let key = try await transit.publicKeys(of: name, in: context)
        let asked = self[capture: "version"] == "latest" ? "\(key.key.primary)" : self[capture: "version"]
        let members = key.versions.compactMap { version -> (key: String, value: JSON)? in
            guard ["", "\(version.number)", "v\(version.number)"].contains(asked) else { return nil }
            return key.publicKeyText(of: version).map { ("\(version.number)", .string($0)) }
        }
        guard !members.isEmpty else { throw VaultError.invalid("version does not exist or cannot be used") }
        return .data(JSON(["name": .string(name.name), "type": .string(key.typeName), "keys": .object(members)]))
    }

    func refuseExport() async throws -> VaultReply {
        try await transit.refuseExport(of: transitKeyName(), in: context)
        throw KMSError(.internalError, "the export was not refused")
    }
}
