import Audit
package import KeyModel
import KeyReplication
import MountOperations
package import ServiceCore

/// The settings of secrets, and the defaults of mounts.
extension SecretService {
    /// Changes the settings and the custom metadata of a secret. Unless `requiresSecret`, it creates a missing one.
    package func configure(
        _ name: SecretName, settings: SecretSettings.Change, metadata: SecretMetadata.Change?,
        requiresSecret: Bool = false, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.configureSecret, in: context) { call in
            let runtime = try await admit(to: name, exposing: .metadata, call: &call)
            let changes = settings.storedItems + (metadata == nil ? [] : ["custom_metadata changed"])
            call.record.effect = .secret(.configured(settings, changesMetadata: metadata != nil))
            let entries = (metadata?.setting ?? []).flatMap { [$0.name, $0.value] } + (metadata?.removing ?? [])
            var writer = try SecretWriter(
                for: name, request: (["configure \(requiresSecret)"] + changes + entries).joined(separator: "\0"),
                idempotencyKey: idempotencyKey, at: runtime, of: self, in: context)
            var update = try writer.newUpdate()
            update.settings = settings
            update.metadata = metadata
            update.requiresSecret = requiresSecret
            update.rights = rightsToSettings(of: name.target, at: runtime, in: context)
            try Self.validate(update)
            return try await writer.propose(call: &call) { _, _ in .update(update) }.token
        }
    }

    /// The defaults of the mount that has this name.
    package func defaults(of mount: SecretName, in context: RequestContext) async throws(KMSError) -> SecretSettings {
        try await core.serve(.describeSecret, in: context) { call in
            let table = try await admit(toWhole: mount, call: &call)
            return try table.read(SecretSettings.self, tenant: mount.tenant, name: mount.path)?.value
                ?? SecretSettings()
        }
    }

    /// Changes the defaults of the mount that has this name.
    package func setDefaults(
        _ change: SecretSettings.Change, of mount: SecretName, idempotencyKey: [UInt8], in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await core.serve(.configureSecret, in: context) { call in
            let table = try await admit(toWhole: mount, call: &call)
            let runtime = try core.runtime(of: mount.placement)
            do throws(Refusal) { try change.validate() } catch { throw KMSError(error) }
            let request = (["defaults of the mount"] + change.storedItems).joined(separator: ", ")
            let rights = rightsToSettings(of: mount.folderTarget, at: runtime, in: context)
            let written = try await table.write(
                request: "\(mount)\0\(request)", idempotencyKey: idempotencyKey, call: &call
            ) { transaction, _ in
                let found = try mounts.requireMount(holding: mount.path, of: mount.tenant, in: &transaction)
                guard found?.engine == .secrets else { throw KMSError.noMount(holding: mount) }
                let stored = try transaction.read(SecretSettings.self, tenant: mount.tenant, name: mount.path)
                let present = stored?.value ?? SecretSettings()
                let next = present.after(change)
                guard !next.mayKeepFewerVersions(than: present) || rights.contains(.keepFewerVersions) else {
                    throw KMSError(Refusal(.secretVersionsProtected))
                }
                guard !next.mayDeleteSooner(than: present) || rights.contains(.deleteSooner) else {
                    throw KMSError(Refusal(.secretDeletionProtected))
                }
                try transaction.put(next, tenant: mount.tenant, name: mount.path)
                transaction.summary = .mountDefaults(change)
            }
            return written.token
        }
    }

    /// Settings must not bring about a destruction or a deletion that the caller is forbidden.
    func rightsToSettings(
        of target: AccessTarget, at runtime: PlacementRuntime, in context: RequestContext
    ) -> SecretCommand.Rights {
        var rights: SecretCommand.Rights = []
        if !core.forbids(.destroySecret, on: target, at: runtime, in: context) { rights.insert(.keepFewerVersions) }
        if !core.forbids(.deleteSecret, on: target, at: runtime, in: context) { rights.insert(.deleteSooner) }
        return rights
    }

    private func admit(toWhole mount: SecretName, call: inout Call) async throws(KMSError) -> ResourceTable {
        let runtime = try await enter(mount.folderTarget, of: mount, exposing: .metadata, call: &call)
        try core.authorize(mount.folderTarget, call: &call)
        let found = try await admitToMount(of: mount, at: runtime, call: &call)
        guard found.path.utf8.count == mount.path.utf8.count else {
            throw KMSError(.invalidRequest, "only a mount has defaults, and the mount of \(mount) is \(found.path)")
        }
        return ResourceTable(of: runtime, at: core)
    }
}
