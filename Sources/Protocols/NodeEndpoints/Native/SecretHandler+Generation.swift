import ClientAPI
import FoundationEssentials
import KeyModel
import SecretOperations
import ServiceCore

/// Serves generated secrets, their schedules and their rules.
extension SecretHandler {
    func generate(
        _ request: Claviger_V1_GenerateSecretRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_PutSecretResponse {
        var order = SecretGeneration()
        if !request.rule.isEmpty { order.ruleName = request.rule }
        if !request.field.isEmpty { order.field = request.field }
        if request.hasCas { order.cas = request.cas }
        if request.hasPeriod { order.period = request.period }
        let written = try await service.generate(
            order, for: SecretName(parsing: request.name), idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_PutSecretResponse()
        reply.version = written.value.version.message(at: wallClock())
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    func listSchedules(
        _ request: Claviger_V1_ListSecretSchedulesRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_ListSecretSchedulesResponse {
        let size = request.pageSize == 0 ? Self.maximumPageSize : min(Int(request.pageSize), Self.maximumPageSize)
        let last = request.pageToken.isEmpty ? nil : try SecretName(parsing: request.pageToken)
        let scope = try SecretScope(parsing: request.scope)
        let found = try await service.schedules(in: scope, after: last, limit: size + 1, context: context)
        let now = wallClock()
        var reply = Claviger_V1_ListSecretSchedulesResponse()
        reply.schedules = found.prefix(size).map { $0.message(at: now) }
        reply.partial = service.mayHideSchedules(in: scope, from: context)
        if found.count > size { reply.nextPageToken = found[size - 1].name.description }
        return reply
    }

    func stopSchedule(
        _ request: Claviger_V1_StopSecretScheduleRequest, in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await service.stopSchedule(
            of: SecretName(parsing: request.name), idempotencyKey: Array(request.idempotencyKey), in: context)
    }

    func putRule(
        _ request: Claviger_V1_PutSecretRuleRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_PutSecretRuleResponse {
        let written = try await service.putRule(
            named: request.name, length: Int(request.length), alphabet: request.alphabet,
            in: SecretScope(parsing: request.scope), idempotencyKey: Array(request.idempotencyKey), context: context)
        var reply = Claviger_V1_PutSecretRuleResponse()
        reply.rule = written.value.rule.message(named: written.value.name)
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    func listRules(
        _ request: Claviger_V1_ListSecretRulesRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_ListSecretRulesResponse {
        let rules = try await service.rules(in: SecretScope(parsing: request.scope), context: context)
        var reply = Claviger_V1_ListSecretRulesResponse()
        reply.rules = rules.map { $0.rule.message(named: $0.name) }
        return reply
    }

    func removeRule(
        _ request: Claviger_V1_RemoveSecretRuleRequest, in context: RequestContext
    ) async throws(KMSError) -> ConsistencyToken {
        try await service.removeRule(
            named: request.name, in: SecretScope(parsing: request.scope),
            idempotencyKey: Array(request.idempotencyKey), context: context)
    }
}
