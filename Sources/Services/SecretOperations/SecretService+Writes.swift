import Audit
package import KeyModel
import KeyReplication
package import ServiceCore
package import StrictJSON

/// A secret's version and settings as another store has them.
package struct SecretImport: Sendable {
    /// What the import adds besides the settings.
    package enum Version: Sendable {
        case none
        case destroyed
        case value(JSON)
    }

    package var version = Version.none
    package var facts = SecretCommand.Import()
    package var settings = SecretSettings.Change()
    /// Nil leaves the custom metadata as it is.
    package var metadata: [SecretMetadata.Entry]?
    /// The current version that the caller has seen; zero for none.
    package var expectedVersion: UInt64 = 0
    package var expectedGeneration: UInt64?

    package init() {}
}

/// Adds versions. An empty idempotency key stands for a fresh one.
extension SecretService {
    /// Adds a version. With `cas` the call is refused unless that is the current version, where zero means none.
    package func put(
        _ value: JSON, to name: SecretName, cas: UInt64?, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<SecretReading> {
        try await core.serve(.updateSecret, in: context) { call in
            let (runtime, rights) = try await admitWrite(to: name, call: &call)
            let plaintext = try value.secretBytes()
            call.record.bytesIn = UInt64(plaintext.count)
            var writer = try SecretWriter(
                for: name, request: "put \(plaintext.count) \(Self.text(of: cas))", idempotencyKey: idempotencyKey,
                at: runtime, of: self, in: context)
            let sealed = try await writer.seal(plaintext)
            var update = try writer.newUpdate()
            update.cas = cas
            update.rights = rights
            let written = try await writer.propose(call: &call) { writer, _ in
                update.version = try await writer.version(of: sealed)
                return .update(update)
            }
            return try Self.reading(after: written, of: name, at: runtime)
        }
    }

    /// Adds the version that a JSON merge patch makes of the current one. It merges again if another write came first.
    package func patch(
        _ name: SecretName, with patch: JSON, cas: UInt64?, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> Written<SecretReading> {
        try await core.serve(.updateSecret, in: context) { call in
            let runtime = try await admit(to: name, exposing: .plaintext, call: &call)
            let size = try patch.secretBytes().count
            call.record.bytesIn = UInt64(size)
            var writer = try SecretWriter(
                for: name, request: "patch \(size) \(Self.text(of: cas))", idempotencyKey: idempotencyKey, at: runtime,
                of: self, in: context)
            var update = try writer.newUpdate()
            update.cas = cas
            update.rights = .update
            let written = try await writer.propose(call: &call) { writer, call in
                let (basis, present) = try await basisOfPatch(of: name, at: runtime, in: context)
                call.record.effect = .secret(.patched(basis: basis.number))
                let merged = try await compute(bytes: present.count + size, for: name) {
                    try JSON(secretValue: present).merging(patch: patch).secretBytes()
                }
                let sealed = try await writer.seal(merged)
                update.version = try await writer.version(of: sealed)
                update.version?.basis = basis.id
                return .update(update)
            }
            return try Self.reading(after: written, of: name, at: runtime)
        }
    }

    /// Stores a version with its number and dates, and the settings, in one entry. It requires `configureSecret` too.
    package func importSecret(
        _ source: SecretImport, as name: SecretName, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.updateSecret, in: context) { call in
            let (runtime, rights) = try await admitWrite(to: name, call: &call)
            try core.authorizeAlso(name.target, as: .configureSecret, call: &call)
            var writer = try SecretWriter(
                for: name, request: "import \(source.facts.number) \(source.expectedVersion)",
                idempotencyKey: idempotencyKey, at: runtime, of: self, in: context)
            var update = try writer.newUpdate()
            update.cas = source.expectedVersion
            update.expectedGeneration = source.expectedGeneration
            update.settings = source.settings
            update.metadata = source.metadata.map { SecretMetadata.Change(setting: $0) }
            update.imported = source.facts
            update.rights = rights.union(rightsToSettings(of: name.target, at: runtime, in: context))
            call.record.effect = .secret(.settingsImported)
            var sealed: SealedValue?
            switch source.version {
            case .none: break
            case .destroyed:
                update.version = SecretCommand.NewVersion(id: try writer.newVersionID(), value: nil)
                call.record.effect = .secret(.importedAsDestroyed)
            case .value(let value):
                let plaintext = try value.secretBytes()
                let made = try await writer.seal(plaintext)
                sealed = made
                update.version = SecretCommand.NewVersion(id: made.id, value: nil)
                call.record.bytesIn = UInt64(plaintext.count)
                call.record.effect = .secret(.imported)
            }
            try Self.validate(update)
            let otherBytes = update.metadata?.size ?? 0
            return try await writer.propose(call: &call) { writer, _ in
                if let sealed { update.version = try await writer.version(of: sealed, besides: otherBytes) }
                return .update(update)
            }.token
        }
    }

    /// Whether a write creates or updates is known only where it is applied, so the command carries both decisions. A
    /// caller with only the other right goes on too, because this replica may lag, or the call may be a retry.
    func admitWrite(to name: SecretName, call: inout Call) async throws(KMSError) -> (
        PlacementRuntime, SecretCommand.Rights
    ) {
        let runtime = try await enter(name.target, of: name, exposing: .plaintext, call: &call)
        let creates = try runtime.view.secret(name)?.value.versions.isEmpty ?? true
        let likely: Action = creates ? .createSecret : .updateSecret
        let other: Action = creates ? .updateSecret : .createSecret
        var allowed = core.permits(other, on: name.target, at: runtime, in: call.context) ? [other] : []
        call.record.action = likely.rawValue
        let detail = "a secret that has a version requires updateSecret instead"
        let denial = core.denial(of: .createSecret, on: name.target, detail: detail, call: call)
        do throws(KMSError) {
            try core.authorize(name.target, as: likely, concealedBy: denial, call: &call)
            allowed.append(likely)
        } catch {
            guard !allowed.isEmpty else { throw error }
            call.record.action = other.rawValue
            try core.authorize(name.target, as: other, call: &call)
        }
        try await admitToSecret(name, at: runtime, call: &call)
        var rights: SecretCommand.Rights = allowed.contains(.createSecret) ? .create : []
        if allowed.contains(.updateSecret) { rights.insert(.update) }
        return (runtime, rights)
    }

    private func basisOfPatch(of name: SecretName, at runtime: PlacementRuntime, in context: RequestContext)
        async throws(KMSError) -> (version: SecretVersion, value: [UInt8])
    {
        var current = try await read(name, version: 0, at: runtime, in: context)
        if current.value == nil {
            try await confirmAbsence(at: runtime, in: context)
            current = try await read(name, version: 0, at: runtime, in: context)
        }
        guard let value = current.value else {
            throw KMSError(
                reason: .notFound(.version),
                "the current version of \(name) is deleted or destroyed, so it cannot be patched: put a whole value")
        }
        return (current.version, value)
    }

    static func reading(
        after written: Written<CommandOutcome>, of name: SecretName, at runtime: PlacementRuntime
    ) throws(KMSError) -> Written<SecretReading> {
        guard let version = written.value.secretVersion else {
            throw KMSError(.internalError, "the write had an unexpected outcome")
        }
        let reading = SecretReading(version: version, metadata: try runtime.view.metadata(of: name), value: nil)
        return Written(reading, token: written.token)
    }

    static func validate(_ update: SecretCommand.Update) throws(KMSError) {
        do { try update.validate() } catch { throw KMSError(error) }
    }

    static func text(of cas: UInt64?) -> String { cas.map { "over \($0)" } ?? "" }
}
