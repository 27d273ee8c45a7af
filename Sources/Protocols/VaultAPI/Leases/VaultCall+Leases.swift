import HTTPFormats
import HTTPServer
import KeyModel
import LeaseOperations
import MountOperations
import NIOHTTP1
import ServiceCore
import StrictJSON

/// `MOUNT/creds/ROLE`, and `sys/leases/`.
extension VaultCall {
    /// The rest of the request's time is for the last entries, and for the removal of the accounts.
    private static let timeForRevocations = Duration.seconds(7)

    func createLease() async throws -> VaultReply {
        // The answer to a HEAD has no body, so nobody would get the password.
        guard request.exchange.request.method != .HEAD else { throw VaultError.unsupportedMethod }
        try head.target.refuseFolder()
        let token = try caller().token
        let path = try mount().path
        let account: LeasedAccount
        do throws(KMSError) {
            account = try await services.leases.create(
                role: self[capture: "role"], in: path, for: token, context: context)
        } catch {
            throw Self.leaseFailure(error)
        }
        let lease = account.lease
        let data = JSON(["password": .string(account.password), "username": .string(lease.account)])
        // Clients take zero for a secret without an end.
        let seconds = max(1, lease.secondsGranted(at: core.wallClock()))
        return VaultReply(.lease(id: lease.id.description, seconds: seconds, data: data))
    }

    func lookUpLease() async throws -> VaultReply {
        let caller = try caller()
        guard let id = try LeaseID(leaseText()),
            let lease = try await services.leases.lookUp(id, of: caller.tenant, in: caller.placement, context: context)
        else { throw VaultError.invalid("invalid lease") }
        let seconds = lease.secondsLeft(at: core.wallClock())
        let end = lease.state == .ended ? lease.endedAt : lease.expiresAt
        let lastRenewal: JSON = lease.renewedAt == 0 ? .null : .time(lease.renewedAt)
        let fields: KeyValuePairs<String, JSON?> = [
            "expire_time": .time(end), "id": .string(id.description), "issue_time": .time(lease.createdAt),
            "last_renewal": lastRenewal, "path": .string(id.path),
            "renewable": .bool(lease.state == .active && seconds > 0), "ttl": .integer(seconds),
        ]
        return .data(JSON(fields))
    }

    /// One level below the prefix. The names of folders end with a slash.
    func listLeases() async throws -> VaultReply {
        let scope = try leaseScope()
        let skipped = scope.path.isEmpty ? 0 : scope.path.utf8.count + 1
        var names: Set<String> = []
        for lease in try await services.leases.list(scope, context: context) {
            let rest = lease.id.description.dropFirst(skipped)
            if !rest.isEmpty { names.insert(String(rest.firstIndex(of: "/").map { rest[...$0] } ?? rest)) }
        }
        guard !names.isEmpty else { throw VaultError.notFound }
        return .data(JSON(["keys": .strings(names.sorted())]))
    }

    func renewLease() async throws -> VaultReply {
        let caller = try caller()
        guard let id = try LeaseID(leaseText()) else { throw VaultError.invalid("lease not found") }
        let increment = try parameters.seconds("increment") ?? 0
        let renewal: LeaseRenewal
        do throws(KMSError) {
            renewal = try await services.leases.renew(
                id, by: increment, of: caller.tenant, in: caller.placement, context: context)
        } catch {
            throw Self.leaseFailure(error)
        }
        let warning = "the TTL exceeded the effective max_ttl of the lease, and is capped to \(renewal.seconds)s"
        return VaultReply(
            .lease(id: id.description, seconds: renewal.seconds, data: .null),
            warnings: renewal.isCapped ? [warning] : [])
    }

    func revokeLease() async throws -> VaultReply {
        let caller = try caller()
        // A caller who has named a role here must not be told that its leases have ended.
        guard let id = try LeaseID(leaseText()) else {
            throw VaultError.invalid(
                "invalid lease: an ID has the form MOUNT/creds/ROLE/SERIAL; to end several leases, use revoke-prefix")
        }
        let isSync = try parameters.bool("sync") ?? true
        let revocation = try await services.leases.revoke(
            id, of: caller.tenant, in: caller.placement, wait: isSync ? context.remaining : .zero, context: context)
        return try Self.reply(to: revocation, isSync: isSync)
    }

    func revokeLeases(isForced: Bool) async throws -> VaultReply {
        let isAskedToWait = try parameters.bool("sync") ?? true
        let isSync = isForced || isAskedToWait
        let revocation = try await services.leases.revoke(
            leaseScope(), isForced: isForced, within: Self.timeForRevocations, wait: isSync ? context.remaining : .zero,
            context: context)
        return try Self.reply(to: revocation, isSync: isSync)
    }

    // MARK: Steps

    /// As in Vault, the body's ID counts before that in the path.
    private func leaseText() throws(VaultError) -> String {
        let inBody = try parameters.text("lease_id") ?? ""
        let text = inBody.isEmpty ? self[capture: "id"] : inBody
        guard !text.isEmpty else { throw .invalid("lease_id must be specified") }
        return text
    }

    private func leaseScope() throws(KMSError) -> LeaseScope {
        let caller = try caller()
        return try LeaseScope(placement: caller.placement, tenant: caller.tenant, path: self[capture: "prefix"])
    }

    private static func reply(to revocation: LeaseRevocation, isSync: Bool) throws(VaultError) -> VaultReply {
        guard revocation.isComplete else {
            throw .unavailable("the time ran out after \(revocation.revoked) leases: repeat the request for the rest")
        }
        guard isSync else { return VaultReply(.none, status: .accepted) }
        guard revocation.awaitingRemoval > 0 else { return .noContent }
        var error = VaultError.unavailable(
            "the revocation is stored, but the database has not confirmed the removal of every account "
                + "(\(revocation.awaitingRemoval) left): check that claviger-database runs, and see its log")
        error.isFinal = true
        throw error
    }

    /// These failures are the database's. Another holder would only make another lease, or wait as long again.
    private static func leaseFailure(_ error: KMSError) -> any Error {
        guard error.code == .deadlineExceeded || error.code == .internalError else { return error }
        var answer = VaultError(error, answering: .write)
        answer.isFinal = true
        return VaultFailure(answer, cause: error)
    }
}
