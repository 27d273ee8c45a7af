import HTTPFormats
import KeyModel
import SecretOperations
import StrictJSON

/// Lists secrets, and reads and changes their settings and those of their mount.
extension VaultCall {
    func listSecrets() async throws -> VaultReply {
        let limit = try parameters.integer("limit") ?? 0
        let names = try await services.secrets.list(
            secretName(orFolder: true), after: parameters.text("after") ?? "", limit: limit > 0 ? limit : .max,
            in: context)
        guard !names.isEmpty else { throw VaultError.notFound }
        return .data(JSON(["keys": .strings(names)]))
    }

    func describeSecret() async throws -> VaultReply {
        .data(try await services.secrets.describe(secretName(), in: context).json)
    }

    func configureSecret(isPatch: Bool) async throws -> VaultReply {
        let name = try secretName()
        let settings = try secretSettings(isPatch: isPatch)
        let metadata = try customMetadata(isPatch: isPatch)
        do throws(KMSError) {
            _ = try await services.secrets.configure(
                name, settings: settings, metadata: metadata, requiresSecret: isPatch, idempotencyKey: idempotencyKey(),
                in: context)
        } catch {
            throw Self.secretFailure(error)
        }
        return .noContent
    }

    func removeSecret() async throws -> VaultReply {
        _ = try await services.secrets.remove(secretName(), idempotencyKey: idempotencyKey(), in: context)
        return .noContent
    }

    func readSecretDefaults() async throws -> VaultReply {
        .data(.object(try await services.secrets.defaults(of: secretName(orFolder: true), in: context).members))
    }

    func setSecretDefaults() async throws -> VaultReply {
        _ = try await services.secrets.setDefaults(
            secretSettings(isPatch: false), of: secretName(orFolder: true), idempotencyKey: idempotencyKey(),
            in: context)
        return .noContent
    }

    /// In a merge patch, `null` returns a setting to its default.
    private func secretSettings(isPatch: Bool) throws(VaultError) -> SecretSettings.Change {
        var change = SecretSettings.Change()
        change.maximumVersions = try unsignedNumber("max_versions", in: parameters).map { UInt32(clamping: $0) }
        change.requiresCAS = try parameters.bool("cas_required")
        change.deletionDelay = try parameters.seconds("delete_version_after").map { min($0, .max / 1000) * 1000 }
        guard isPatch else { return change }
        let cleared = parameters.json.namesOfNulls
        if cleared.contains("max_versions") { change.maximumVersions = 0 }
        if cleared.contains("cas_required") { change.requiresCAS = false }
        if cleared.contains("delete_version_after") { change.deletionDelay = 0 }
        return change
    }

    private func customMetadata(isPatch: Bool) throws(VaultError) -> SecretMetadata.Change? {
        let field = "custom_metadata"
        guard let given = try parameters.object(field), case .object(let members) = given.json else {
            let isCleared = isPatch && parameters.json.namesOfNulls.contains(field)
            return isCleared ? SecretMetadata.Change(setting: []) : nil
        }
        var entries: [SecretMetadata.Entry] = []
        for member in members {
            switch member.value {
            case .string(let text), .number(let text): entries.append(.init(name: member.key, value: text))
            case .bool(let value): entries.append(.init(name: member.key, value: String(value)))
            case .null where isPatch: continue
            case .null, .array, .object: throw .invalid("custom_metadata validation failed: its values must be strings")
            }
        }
        return SecretMetadata.Change(setting: entries, removing: isPatch ? given.json.namesOfNulls : nil)
    }
}

extension JSON {
    /// The members of an object whose value is `null`.
    fileprivate var namesOfNulls: [String] {
        guard case .object(let members) = self else { return [] }
        return members.compactMap { member in
            if case .null = member.value { member.key } else { nil }
        }
    }
}
