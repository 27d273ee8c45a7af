import KeyModel
import ServiceCore

extension ResourceTable {
    /// As `write` with a fresh idempotency key, for an allowed call. Returns the value of the last decision.
    func writeOnce<Value>(
        _ request: String, call: inout Call, decide: (inout ResourceTransaction) async throws -> Value
    ) async throws -> Value {
        var decided: Value?
        try await write(request: request, idempotencyKey: [], call: &call) { transaction, _ in
            decided = try await decide(&transaction)
        }
        guard let decided else { throw KMSError(.internalError, "the write had no decision") }
        return decided
    }

    /// Nil if the role is gone. The method is read too, since a redo may have repeated only the first of its deletions.
    func generation(ofRole role: String, in method: String, of tenant: TenantName) throws(KMSError) -> UInt64? {
        guard try read(LoginMethodRow.self, tenant: tenant, name: method) != nil else { return nil }
        return try read(LoginRoleRow.self, tenant: tenant, name: LoginRoleRow.name(method: method, role: role))?
            .generation
    }
}
