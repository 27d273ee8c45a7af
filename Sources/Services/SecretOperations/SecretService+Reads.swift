import Audit
package import KeyModel
import KeyReplication
package import ServiceCore

/// Reads values and metadata.
extension SecretService {
    /// Version 0 stands for the current one. A deleted or destroyed version comes without its value.
    package func read(_ name: SecretName, version: UInt64, in context: RequestContext) async throws(KMSError)
        -> SecretReading
    {
        try await core.serve(.readSecret, in: context) { call in
            call.record.keyVersion = UInt32(clamping: version)
            let runtime = try await admit(to: name, exposing: .plaintext, call: &call)
            let reading = try await read(name, version: version, at: runtime, in: context)
            call.record.keyVersion = UInt32(clamping: reading.version.number)
            call.record.bytesOut = UInt64(reading.value?.count ?? 0)
            if reading.value == nil {
                call.record.effect = .read(.secretWithoutValue(isDestroyed: reading.version.isDestroyed))
            }
            return reading
        }
    }

    /// The settings and versions of a secret.
    package func describe(_ name: SecretName, in context: RequestContext) async throws(KMSError) -> SecretDescription {
        try await core.serve(.describeSecret, in: context) { call in
            let runtime = try await admit(to: name, exposing: .metadata, call: &call)
            if runtime.view.resource(name.resourceID) == nil { try await confirmAbsence(at: runtime, in: context) }
            guard let stored = try runtime.view.secret(name) else { throw KMSError.noSecret(name) }
            return try SecretDescription(stored, named: name, in: runtime.view)
        }
    }

    /// The secrets of one tenant, or for nil of all, in the order of their names. It checks no right.
    package func secrets(of tenant: TenantName?, at runtime: PlacementRuntime) throws(KMSError) -> [SecretDescription] {
        var found: [SecretDescription] = []
        let query: ResourceQuery = tenant == nil ? .all(.secret) : .named(.secret, tenant: tenant, prefix: "")
        try runtime.view.walk(query) { resource throws(KMSError) in
            guard let owner = resource.id.tenant else { return true }
            let name = try SecretName(placement: runtime.name, tenant: owner, path: resource.id.name)
            found.append(try SecretDescription(StoredResource(resource), named: name, in: runtime.view))
            return true
        }
        return found
    }

    /// Reads without any check of the caller. It begins again where a write has removed the value meanwhile.
    func read(
        _ name: SecretName, version number: UInt64, at runtime: PlacementRuntime, in context: RequestContext
    ) async throws(KMSError) -> SecretReading {
        var isConfirmed = false
        while .now < context.deadline {
            guard let stored = try runtime.view.secret(name), let version = stored.value.version(number) else {
                guard !isConfirmed else { throw KMSError.noSecret(name, version: number) }
                try await confirmAbsence(at: runtime, in: context)
                isConfirmed = true
                continue
            }
            let metadata = stored.value.hasMetadata ? try runtime.view.metadata(of: name) : SecretMetadata()
            guard version.isReadable(at: core.wallClock()) else {
                return SecretReading(version: version, metadata: metadata, value: nil)
            }
            do throws(KMSError) {
                let value = try await open(version, of: name, at: runtime)
                return SecretReading(version: version, metadata: metadata, value: value)
            } catch {
                guard runtime.view.resource(name.resourceID)?.generation != stored.generation else { throw error }
            }
        }
        throw KMSError.abandoned
    }

    /// Throws also if a write has removed the value since the version was read.
    func open(_ version: SecretVersion, of name: SecretName, at runtime: PlacementRuntime)
        async throws(KMSError) -> [UInt8]
    {
        let table = ResourceTable(of: runtime, at: core)
        guard let row = runtime.view.resource(ResourceID(secretValue: version.id, of: name.tenant)),
            let sealed = try await table.storedBody(of: row)
        else {
            throw KMSError(
                .corruption,
                "the value of version \(version.number) of \(name) is missing: if a restore of the tenant was "
                    + "interrupted, run it again")
        }
        let dataKey = try table.dataKey(of: row)
        return try await compute(bytes: sealed.count, for: name) {
            try SealedValue.open(sealed, as: version.id, of: name, under: dataKey)
        }
    }

    /// Runs work on a value where it is called, unless the value is so large that other calls would wait for it.
    func compute<Value: Sendable>(
        bytes: Int, for name: SecretName, _ work: @escaping @Sendable () throws -> Value
    ) async throws(KMSError) -> Value {
        guard bytes <= ResourceLimits.partBytes else {
            return try await WorkerPool.operations.run(for: name.tenant, in: name.placement) { _ in try work() }
        }
        do {
            return try work()
        } catch {
            throw KMSError(fromCrypto: error)
        }
    }
}
