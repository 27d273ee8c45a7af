import AccessOperations
import Bytes
import HTTPFormats
import KeyModel
import KeyOperations
import ServiceCore
import Serving
import StrictJSON

/// Creating, describing, listing, disabling and deleting keys.
extension AWSCall {
    func createKey(_ input: Parameters) async throws -> JSON {
        let spec = try Self.specOfNewKey(input)
        let tags = try Self.tags(input.structures("Tags") ?? [])
        let description = try input.text("Description", length: 0...KeyDescription.maximumLength) ?? ""
        let policy = try keyPolicy(of: input, for: account) ?? ""
        // SDKs retry after the placement has forgotten the idempotency key, so the request itself determines the id.
        let drawn = try services.credentials.fingerprint(
            ofRequest: request.idempotencyKey(), by: request.user.credential, at: runtime)
        let id = KeyID(high: drawn.bigEndian(at: 0), low: drawn.bigEndian(at: 8)).asRandomUUID
        allowTime(toGenerate: spec.algorithm)
        let key = try await keys.keys.createKey(
            "\(scope)/\(id.uuid)", algorithm: spec.algorithm, purpose: spec.purpose, tags: tags,
            annotations: [KeyDescription(description), KeyPolicyText(policy)], id: id, idempotencyKey: [], in: context
        ).value
        return try metadata(of: NamedKey(key: key, account: account), spec: spec, description: description)
    }

    func describeKey(_ input: Parameters) async throws -> JSON {
        let found = try await key(of: input, acceptsAlias: true)
        let spec = try await spec(of: found)
        let details = try await details(of: found)
        return try metadata(
            of: NamedKey(key: details.key, account: found.account), spec: spec, description: details.description)
    }

    func listKeys(_ input: Parameters) async throws -> JSON {
        let paging = try Paging(input, standard: 100, maximum: 1000, in: self)
        let owners = try input.words("ResourceOwners", of: ["SELF", "OTHER_ACCOUNTS_VIA_RAM"]) ?? []
        let wantsOwn = owners.isEmpty || owners.contains("SELF")
        let page = try await keys.keys.listKeys(prefix: scope, after: paging.after, limit: paging.limit, in: context) {
            wantsOwn && Self.isListed($0)
        }
        let items = page.keys.map {
            JSON(["KeyId": .string($0.id.uuid), "KeyArn": .string(account.arn(ofKey: $0.id))])
        }
        return try paging.page("Keys", items: items, next: page.next)
    }

    func setEnabled(_ input: Parameters) async throws -> JSON {
        let key = try await key(of: input)
        try await requireNotPendingDeletion(key)
        var enabled = key.key
        enabled.isEnabled = true
        if action == .enableKey, state(of: enabled) != .enabled {
            let message = "\(key.arn) \(Self.whyEnablingFails(enabled, at: core.wallClock()))"
            try await refuse(key, with: AWSError(.kmsInvalidState, message))
        }
        _ = try await keys.keys.setEnabled(
            action == .enableKey, key: key.name, idempotencyKey: request.idempotencyKey(), in: context)
        return .empty
    }

    /// The log judges the key's state here and in `cancelKeyDeletion`, so that a retry gets its first answer.
    func scheduleKeyDeletion(_ input: Parameters) async throws -> JSON {
        let days = try input.integer("PendingWindowInDays", in: 7...30) ?? 30
        let key = try await key(of: input)
        let change = LifecycleCommand.StateChange.scheduleDestruction(
            wait: Int64(days) * Milliseconds.day, evenIfUsed: true)
        let scheduled = try await keys.lifecycle.changeState(
            of: key.name, version: nil, change, idempotencyKey: request.idempotencyKey(), in: context
        ).value
        return JSON([
            "KeyId": .string(key.arn), "DeletionDate": deletionDate(of: scheduled),
            "KeyState": .string(state(of: scheduled).rawValue), "PendingWindowInDays": .integer(days),
        ])
    }

    func cancelKeyDeletion(_ input: Parameters) async throws -> JSON {
        let key = try await key(of: input)
        _ = try await keys.lifecycle.cancelAndDisable(key.name, idempotencyKey: request.idempotencyKey(), in: context)
        return JSON(["KeyId": .string(key.arn)])
    }

    /// Reads the key with the right `describeKey`.
    func details(of key: NamedKey) async throws(KMSError) -> KeyDetails {
        try await keys.keys.details(of: key.name, confirmed: false, in: context)
    }

    static func isListed(_ key: Key) -> Bool { !key.isDestroyed && KeySpec(of: key) != nil }

    /// The rest of a sentence about the key, and the next step.
    private static func whyEnablingFails(_ key: Key, at now: Int64) -> String {
        // These dates also hold for the versions that a rotation adds.
        if let date = [ObjectDates.Kind.deactivation, .protectStop].first(where: { key.hasCome($0, at: now) }) {
            return "is past the \(date.rawValue) that a KMIP client has set. Create another key."
        }
        return "is \(key.status(at: now).text). \(adviceOnEnabling(key))"
    }

    /// What brings a key back into use that enabling alone does not.
    private static func adviceOnEnabling(_ key: Key) -> String {
        if key.origin != nil { return "It is the copy of a partner's key: see `claviger subscription list`." }
        if key.primaryVersion?.state == .awaitingActivation { return "A KMIP client must activate it." }
        if key.isHalfMoved { return "It protects nothing until `claviger migrate vault` has moved all its versions." }
        let command = key.isImported && !key.isFromVault ? "import --new-version" : "rotate"
        let advice = "To encrypt or sign again, run `claviger key enable` and then `claviger key \(command)`."
        guard key.versions.contains(where: { $0.state == .suspended }) else { return advice }
        return "A restore has done that. To read earlier data, run `claviger key deactivate`. \(advice)"
    }

    private static func specOfNewKey(_ input: Parameters) throws(AWSError) -> KeySpec {
        let present = try input.word("KeySpec", of: KeySpec.names)
        let former = try input.word("CustomerMasterKeySpec", of: KeySpec.names)
        let usage = try input.word("KeyUsage", of: KeySpec.usages)
        let origin =
            try input.word("Origin", of: ["AWS_KMS", "EXTERNAL", "AWS_CLOUDHSM", "EXTERNAL_KEY_STORE"]) ?? "AWS_KMS"
        guard origin == "AWS_KMS" else { throw origin == "EXTERNAL" ? .noImport : .noKeyStores }
        guard try !input.flag("MultiRegion") else { throw .noReplicas }
        let name = present ?? former ?? KeySpec.symmetric
        guard former ?? name == name else {
            throw AWSError(.validation, "KeySpec and CustomerMasterKeySpec differ. Specify KeySpec only.")
        }
        guard usage != nil || name == KeySpec.symmetric else {
            throw AWSError(.validation, "KeyUsage is required for \(name).")
        }
        return try KeySpec(named: name, usage: usage)
    }

    private func deletionDate(of key: Key) -> JSON? {
        guard state(of: key) == .pendingDeletion else { return nil }
        return key.versions.compactMap(\.scheduledDestruction).max().map(JSON.date)
    }

    private func metadata(of named: NamedKey, spec: KeySpec, description: String) throws -> JSON {
        let key = named.key
        let state = state(of: key)
        let end = key.primaryVersion?.expiry?.date
        let expiration = end == nil ? "KEY_MATERIAL_DOES_NOT_EXPIRE" : "KEY_MATERIAL_EXPIRES"
        let metadata = JSON([
            "AWSAccountId": .string(named.account.number),
            "KeyId": .string(key.id.uuid),
            "Arn": .string(named.arn),
            "CreationDate": .date(key.createdAt),
            "Enabled": .bool(state == .enabled),
            "Description": .string(description),
            "KeyUsage": .string(spec.usage),
            "KeyState": .string(state.rawValue),
            "DeletionDate": deletionDate(of: key),
            "ValidTo": end.map(JSON.date),
            "Origin": .string(key.materialOrigin),
            "ExpirationModel": key.isImported ? .string(expiration) : nil,
            "KeyManager": .string("CUSTOMER"),
            "CustomerMasterKeySpec": .string(spec.name),
            "KeySpec": .string(spec.name),
            spec.schemesMember: .strings(spec.schemes),
            "MultiRegion": .bool(false),
            "CurrentKeyMaterialId": key.algorithm == .aes256 ? try named.materialID(of: key.primary.rawValue) : nil,
        ])
        return JSON(["KeyMetadata": metadata])
    }
}
