import FoundationEssentials
package import NIOCore

/// Secrets whose values a node draws. secret_service.proto explains the fields.
extension FailoverClient {
    /// Adds a version with a new value in one field. Nil stands for the default rule and the default field. With a
    /// `period` in milliseconds, the secret gets further versions by itself.
    package func generateSecret(
        _ name: String, rule: String? = nil, field: String? = nil, period: Int64? = nil, cas: UInt64? = nil,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_SecretVersion {
        // A node would take an empty name for the default, and make another value than the caller has meant.
        guard rule?.isEmpty != true, field?.isEmpty != true else {
            throw ClientError(.invalidRequest, "the name of the rule or of the field is empty: give one, or omit it")
        }
        var request = Claviger_V1_GenerateSecretRequest()
        request.name = name
        request.rule = rule ?? ""
        request.field = field ?? ""
        if let period { request.period = period }
        if let cas { request.cas = cas }
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let reply: Claviger_V1_PutSecretResponse = try await send(
            .generateSecret, request, about: name, mayBeLarge: true, timeout: timeout)
        writtenSecrets.note(reply.consistencyToken, for: name)
        return reply.version
    }

    /// All pages of the schedules in a placement, a tenant, a mount or a folder.
    package func secretSchedules(in scope: String, timeout: TimeAmount? = nil) async throws(ClientError)
        -> [Claviger_V1_SecretSchedule]
    {
        var request = Claviger_V1_ListSecretSchedulesRequest()
        request.scope = scope.utf8.last == UInt8(ascii: "/") ? String(scope.dropLast()) : scope
        var schedules: [Claviger_V1_SecretSchedule] = []
        var tokens: Set<[UInt8]> = []
        repeat {
            let page: Claviger_V1_ListSecretSchedulesResponse = try await send(
                .listSecretSchedules, request, about: scope + "/", timeout: timeout)
            guard tokens.insert(Array(page.nextPageToken.utf8)).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            schedules += page.schedules
            request.pageToken = page.nextPageToken
        } while !request.pageToken.isEmpty
        return schedules
    }

    /// Throws `keyNotFound` if the secret has no schedule.
    package func stopSecretSchedule(_ name: String, timeout: TimeAmount? = nil) async throws(ClientError) {
        var request = Claviger_V1_StopSecretScheduleRequest()
        request.name = name
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        try await write(.stopSecretSchedule, request, about: name, timeout: timeout)
    }

    /// Stores a rule of `placement/tenant`, or replaces the one of this name.
    package func putSecretRule(
        _ name: String, length: UInt32, alphabet: String, in scope: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_SecretRule {
        var request = Claviger_V1_PutSecretRuleRequest()
        request.scope = scope
        request.name = name
        request.length = length
        request.alphabet = alphabet
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let reply: Claviger_V1_PutSecretRuleResponse = try await send(
            .putSecretRule, request, about: scope + "/", timeout: timeout)
        return reply.rule
    }

    /// The built-in rules, and those of `placement/tenant`.
    package func secretRules(in scope: String, timeout: TimeAmount? = nil) async throws(ClientError)
        -> [Claviger_V1_SecretRule]
    {
        var request = Claviger_V1_ListSecretRulesRequest()
        request.scope = scope
        let reply: Claviger_V1_ListSecretRulesResponse = try await send(
            .listSecretRules, request, about: scope + "/", timeout: timeout)
        return reply.rules
    }

    /// Throws `keyNotFound` if `placement/tenant` has no such rule.
    package func removeSecretRule(_ name: String, in scope: String, timeout: TimeAmount? = nil)
        async throws(ClientError)
    {
        var request = Claviger_V1_RemoveSecretRuleRequest()
        request.scope = scope
        request.name = name
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        try await write(.removeSecretRule, request, about: scope + "/", timeout: timeout)
    }
}
