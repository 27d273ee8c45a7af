import Bytes
import HTTPFormats
import KeyModel
import KeyOperations
import KeyReplication
import ServiceCore
import Serving
import StrictJSON

/// Rotation by age and on demand.
extension AWSCall {
    /// A rotation waits for absent holders until its deadline, and is completed later without the caller.
    private static let rotationTimeout = Duration.seconds(4)

    func enableKeyRotation(_ input: Parameters) async throws -> JSON {
        let days = try input.integer("RotationPeriodInDays", in: 90...2560) ?? 365
        let key = try await key(of: input)
        try await requireRotatable(key)
        return try await setRotationAge(UInt64(days) * UInt64(Milliseconds.day), of: key)
    }

    func disableKeyRotation(_ input: Parameters) async throws -> JSON {
        let key = try await key(of: input)
        // Other protocols can give a schedule to keys that this one cannot. What the status shows, this turns off.
        if policy(of: key).age > 0 { try await requireEnabled(key) } else { try await requireRotatable(key) }
        return try await setRotationAge(0, of: key)
    }

    func getKeyRotationStatus(_ input: Parameters) async throws -> JSON {
        let details = try await details(of: key(of: input))
        let key = details.key.settled(at: core.wallClock())
        let age = Int64(clamping: details.rotation.age)
        let isEnabled = age > 0 && state(of: key) != .pendingDeletion
        // The schedule replaces only an active version. A disabled key makes up for it once it is enabled.
        let start = isEnabled && key.primaryVersion?.state == .active ? key.rotationAgeStart : nil
        return JSON([
            "KeyId": .string(key.id.uuid), "KeyRotationEnabled": .bool(isEnabled),
            "RotationPeriodInDays": isEnabled ? .integer(max(1, age / Milliseconds.day)) : nil,
            "NextRotationDate": start.map { JSON.date($0 + age) },
            "OnDemandRotationStartDate": key.pendingVersion.flatMap { $0.cause == .policy ? nil : .date($0.createdAt) },
        ])
    }

    func rotateKeyOnDemand(_ input: Parameters) async throws -> JSON {
        let key = try await key(of: input)
        try await requireRotatable(key)
        context.deadline = min(context.deadline, .now + Self.rotationTimeout)
        _ = try await keys.rotations.rotateKey(
            key.name, expected: 0, keepsSchedule: true, idempotencyKey: request.idempotencyKey(), in: context)
        return JSON(["KeyId": .string(key.key.id.uuid)])
    }

    func listKeyRotations(_ input: Parameters) async throws -> JSON {
        let paging = try Paging(input, standard: 100, maximum: 1000, in: self)
        let wantsAll =
            try input.word("IncludeKeyMaterial", of: ["ALL_KEY_MATERIAL", "ROTATIONS_ONLY"]) == "ALL_KEY_MATERIAL"
        let named = try await key(of: input)
        let key = try await details(of: named).key
        var rows: [(position: String, item: JSON)] = []
        for version in key.versions {
            // A merged version was activated in another history, so its date would be out of order.
            let isRotation = version.number != .first && version.madeAs == nil && version.activatedAt != nil
            // The material of a destroyed version is gone, but its rotation has happened.
            guard isRotation || wantsAll && version.state != .destroyed else { continue }
            // Nothing records why Vault or a partner has rotated.
            let isOwn = key.origin == nil && !version.isFromVault
            let date = isRotation ? version.createdInVaultAt ?? version.activatedAt : nil
            let item = JSON([
                "KeyId": .string(named.arn), "KeyMaterialId": try named.materialID(of: version.number.rawValue),
                "KeyMaterialState": Self.materialState(of: version, in: key).map(JSON.string),
                "RotationDate": date.flatMap { $0 > 0 ? .date($0) : nil },
                "RotationType": isRotation && isOwn
                    ? .string(version.cause == .policy ? "AUTOMATIC" : "ON_DEMAND") : nil,
            ])
            rows.append((Hexadecimal.encode([UInt8](bigEndian: version.number.rawValue)), item))
        }
        return try paging.page("Rotations", of: rows)
    }

    /// Every state of AWS says that the key has the material, so a destroyed version has none.
    private static func materialState(of version: KeyVersion, in key: Key) -> String? {
        if version.state == .destroyed { return nil }
        if version.number == key.primary { return "CURRENT" }
        return version.state == .preActive && version.number > key.primary ? "PENDING_ROTATION" : "NON_CURRENT"
    }

    private func policy(of key: NamedKey) -> RotationPolicy {
        RotationPolicy(of: key.key, tenant: runtime.view.tenant(key.key.tenant))
    }

    /// Bounds on uses and bytes stay as they are, because this API can neither show nor set them.
    private func setRotationAge(_ age: UInt64, of key: NamedKey) async throws -> JSON {
        var changed = policy(of: key)
        changed.age = age
        _ = try await keys.lifecycle.setRotation(
            changed, of: key.name, idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    /// As at AWS, the key's state is judged before its kind.
    private func requireRotatable(_ key: NamedKey) async throws {
        try await requireEnabled(key)
        if key.key.algorithm == .aes256, !key.key.isImported { return }
        try await refuse(
            key,
            with: .notOffered(
                "Rotation of keys that are imported or not SYMMETRIC_DEFAULT",
                instead: "Create another key, and move the alias."))
    }
}
