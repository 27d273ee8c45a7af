import HTTPFormats
import KeyModel
import MountOperations
import NIOHTTP1
import SecretOperations
import ServiceCore
import StrictJSON

/// Reads, writes, deletes and destroys the versions of secrets.
extension VaultCall {
    func readSecret() async throws -> VaultReply {
        let reading = try await readSecretVersion()
        let data = JSON(["data": reading.value.map(JSON.encoded) ?? .null, "metadata": reading.json])
        return .data(data, status: reading.value == nil ? .notFound : .ok)
    }

    func readSubkeys() async throws -> VaultReply {
        let depth = try unsignedNumber("depth", in: parameters) ?? 0
        let reading = try await readSecretVersion()
        var subkeys = JSON.null
        if let value = reading.value { subkeys = try JSON(secretValue: value).subkeys(depth: Int(depth)) }
        return .data(
            JSON(["subkeys": subkeys, "metadata": reading.json]), status: reading.value == nil ? .notFound : .ok)
    }

    func writeSecret() async throws -> VaultReply {
        let name = try secretName()
        let (value, cas) = try secretValueAndCAS()
        do throws(KMSError) {
            let key = try idempotencyKey()
            return .data(
                try await services.secrets.put(value, to: name, cas: cas, idempotencyKey: key, in: context).value.json)
        } catch {
            throw Self.secretFailure(error)
        }
    }

    func patchSecret() async throws -> VaultReply {
        let name = try secretName()
        let (patch, cas) = try secretValueAndCAS()
        do throws(KMSError) {
            let written = try await services.secrets.patch(
                name, with: patch, cas: cas, idempotencyKey: idempotencyKey(), in: context)
            return .data(written.value.json)
        } catch {
            throw Self.secretFailure(error)
        }
    }

    func deleteCurrentVersion() async throws -> VaultReply {
        try head.target.refuseFolder()
        _ = try await services.secrets.delete(nil, of: secretName(), idempotencyKey: idempotencyKey(), in: context)
        return .noContent
    }

    func deleteVersions() async throws -> VaultReply {
        _ = try await services.secrets.delete(
            secretVersions(), of: secretName(), idempotencyKey: idempotencyKey(), in: context)
        return .noContent
    }

    func undeleteVersions() async throws -> VaultReply {
        _ = try await services.secrets.undelete(
            secretVersions(), of: secretName(), idempotencyKey: idempotencyKey(), in: context)
        return .noContent
    }

    func destroyVersions() async throws -> VaultReply {
        _ = try await services.secrets.destroy(
            secretVersions(), of: secretName(), idempotencyKey: idempotencyKey(), in: context)
        return .noContent
    }

    /// The secret that the path names. For a route without a path it is the mount.
    func secretName(orFolder isFolder: Bool = false) throws -> SecretName {
        let caller = try caller()
        let mount = try mount().path
        let path = self[capture: "path"]
        guard isFolder || !path.isEmpty else {
            throw head.target.method == .read ? VaultError.notFound : VaultError.invalid("missing path")
        }
        return try SecretName(
            placement: caller.placement, tenant: caller.tenant, path: path.isEmpty ? mount : "\(mount)/\(path)")
    }

    /// Clients must not retry a lost check-and-set, and they read a patch of nothing as "not there".
    static func secretFailure(_ error: KMSError) -> any Error {
        if error.refusalReason == .secretCASMismatch { return VaultFailure(.invalid(error.message), cause: error) }
        if error.code == .keyNotFound { return VaultFailure(.notFound, cause: error) }
        return error
    }

    func unsignedNumber(_ name: String, in fields: VaultParameters) throws(VaultError) -> UInt64? {
        guard let number = try fields.integer(name) else { return nil }
        guard number >= 0 else { throw .invalid("\(name) must not be negative") }
        return UInt64(number)
    }

    private func readSecretVersion() async throws -> SecretReading {
        if !self[capture: "path"].isEmpty { try head.target.refuseFolder() }
        let version = try unsignedNumber("version", in: parameters) ?? 0
        return try await services.secrets.read(secretName(), version: version, in: context)
    }

    private func secretValueAndCAS() throws(VaultError) -> (value: JSON, cas: UInt64?) {
        guard let data = try parameters.object("data") else { throw .invalid("no data provided") }
        guard let options = try parameters.object("options") else { return (data.json, nil) }
        // As in Vault, a blank one is zero: whoever names `cas` does not mean to overwrite unseen.
        return (data.json, options.isBlank("cas") ? 0 : try unsignedNumber("cas", in: options))
    }

    /// No secret has a version below 1, so such a number counts as any other that it lacks.
    private func secretVersions() throws(VaultError) -> [UInt64] {
        (try parameters.integers("versions") ?? []).map { UInt64(clamping: $0) }
    }
}
