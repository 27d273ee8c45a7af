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
        return try await setRotationAge(UInt64(days) * UInt64(Milliseconds.day), of: input)
    }

    func disableKeyRotation(_ input: Parameters) async throws -> JSON { try await setRotationAge(0, of: input) }

    func getKeyRotationStatus(_ input: Parameters) async throws -> JSON {
        let details = try await details(of: key(of: input))
        let key = details.key
        let age = Int64(clamping: details.rotation.age)
        let isEnabled = age > 0 && Self.canRotate(key) && state(of: key) != .pendingDeletion
        let next = key.primaryVersion?.activatedAt.map { JSON.date($0 + age) }
        return JSON([
            "KeyId": .string(key.id.uuid), "KeyRotationEnabled": .bool(isEnabled),
            "RotationPeriodInDays": isEnabled ? .integer(max(1, age / Milliseconds.day)) : nil,
            "NextRotationDate": isEnabled ? next : nil,
            "OnDemandRotationStartDate": key.pendingVersion.flatMap { $0.isAutomatic ? nil : .date($0.createdAt) },
        ])
    }

    func rotateKeyOnDemand(_ input: Parameters) async throws -> JSON {
        let key = try await rotatableKey(of: input)
        context.deadline = min(context.deadline, .now + Self.rotationTimeout)
        _ = try await keys.rotations.rotateKey(
            key.name, expected: 0, idempotencyKey: request.idempotencyKey(), in: context)
        return JSON(["KeyId": .string(key.arn)])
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
            let rotatedAt = version.number == .first || version.madeAs != nil ? nil : version.activatedAt
            guard wantsAll || rotatedAt != nil else { continue }
            let formerOrComing = version.state == .preActive ? "PENDING_ROTATION" : "NON_CURRENT"
            let item = JSON([
                "KeyId": .string(named.arn), "KeyMaterialId": try named.materialID(of: version.number.rawValue),
                "KeyMaterialState": .string(version.number == key.primary ? "CURRENT" : formerOrComing),
                "RotationDate": rotatedAt.map(JSON.date),
                "RotationType": rotatedAt.map { _ in .string(version.isAutomatic ? "AUTOMATIC" : "ON_DEMAND") },
            ])
            rows.append((Hexadecimal.encode([UInt8](bigEndian: version.number.rawValue)), item))
        }
        return try paging.page("Rotations", of: rows)
    }

    /// Bounds on uses and bytes stay as they are, because this API can neither show nor set them.
    private func setRotationAge(_ age: UInt64, of input: Parameters) async throws -> JSON {
        let key = try await rotatableKey(of: input)
        var policy = RotationPolicy(of: key.key, tenant: runtime.view.tenant(key.key.tenant))
        policy.age = age
        _ = try await keys.lifecycle.setRotation(
            policy, of: key.name, idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    private static func canRotate(_ key: Key) -> Bool { key.algorithm == .aes256 && !key.isImported }

    private func rotatableKey(of input: Parameters) async throws -> NamedKey {
        let key = try await key(of: input)
        guard Self.canRotate(key.key) else {
            try await refuse(
                key,
                with: .notOffered(
                    "Rotation of keys that are imported or not SYMMETRIC_DEFAULT",
                    instead: "Create another key, and move the alias."))
        }
        try await requireEnabled(key)
        return key
    }
}
