import HTTPFormats
import KeyModel
import LeaseOperations
import MountOperations
import NIOHTTP1
import SecretOperations
import ServiceCore
import StrictJSON
import TransitOperations

/// `sys/mounts` and the preflight.
extension VaultCall {
    func listMounts() async throws -> VaultReply {
        let caller = try caller()
        let mounts = try await services.mounts.list(of: caller.tenant, in: caller.placement, context: context)
        let listing = try Mount.listing(of: mounts, for: caller)
        return VaultReply(.repeatedData(listing), warnings: mounts.compactMap(\.removalNotice))
    }

    func listVisibleMounts() async throws -> VaultReply {
        let caller = try caller()
        let mounts = try await services.mounts.visibleMounts(of: caller.tenant, in: caller.placement, context: context)
        return .data(JSON(["secret": try Mount.listing(of: mounts, for: caller), "auth": try loginMethods()]))
    }

    func readMount() async throws -> VaultReply {
        let caller = try caller()
        let (path, isTuning) = mountTarget
        let found = try await services.mounts.describe(
            holding: path, of: caller.tenant, in: caller.placement, context: context)
        guard let found, found.path == path else { throw VaultError.invalid("No secret engine mount at \(path)/") }
        let data = isTuning ? found.tuning : .object(try found.fields(for: caller))
        return VaultReply(.repeatedData(data), warnings: [found].compactMap(\.removalNotice))
    }

    /// At status 404 clients would take the mount for KV version 1, so an unknown mount is 403 too.
    func preflight() async throws -> VaultReply {
        let caller = try caller()
        let path = self[capture: "path"]
        let refusal = VaultError(
            .forbidden,
            "preflight capability check returned 403, please ensure client's policies grant access to path "
                + "\"\(path)/\", and that its mount exists")
        let found: Mount?
        do throws(KMSError) {
            found = try await services.mounts.describe(
                holding: path, of: caller.tenant, in: caller.placement, context: context)
        } catch {
            guard error.code == .permissionDenied else { throw error }
            throw VaultFailure(refusal, cause: error)
        }
        guard let found else { throw refusal }
        return .data(.object(try found.fields(for: caller) + [("path", .string(found.path + "/"))]))
    }

    func writeMount() async throws -> VaultReply {
        let caller = try caller()
        let (path, isTuning) = mountTarget
        guard isTuning else {
            let (engine, settings) = try MountRequest.newMount(parameters)
            _ = try await services.mounts.add(
                path, engine: engine, settings: settings, to: caller.tenant, in: caller.placement,
                idempotencyKey: idempotencyKey(), context: context)
            return .noContent
        }
        try VaultFields.tuning.check(parameters)
        let change = try MountRequest(parameters, config: parameters)
        _ = try await services.mounts.tune(
            path, of: caller.tenant, in: caller.placement, request: String(decoding: request.body, as: UTF8.self),
            idempotencyKey: idempotencyKey(), context: context
        ) { (mount) throws(KMSError) in try change.apply(to: &mount) }
        return .noContent
    }

    func removeMount() async throws -> VaultReply {
        let caller = try caller()
        _ = try await services.mounts.remove(
            self[capture: "path"], of: caller.tenant, in: caller.placement, idempotencyKey: idempotencyKey(),
            contents: contents(of:), context: context)
        return .noContent
    }

    private func contents(of engine: Mount.Engine) -> any MountContents {
        switch engine {
        case .secrets: services.secrets
        case .transit: services.transit
        case .database: services.databases
        }
    }

    /// The mount that a path below `sys/mounts/` names, and whether `/tune` follows it.
    private var mountTarget: (path: String, isTuning: Bool) {
        let segments = head.target.segments.dropFirst(2)
        let isTuning = segments.count > 1 && segments.last == "tune"
        return (segments.dropLast(isTuning ? 1 : 0).joined(separator: "/"), isTuning)
    }
}
