import FoundationEssentials
package import NIOCore
import SwiftProtobuf

/// The methods of the lifecycle service.
package enum LifecycleMethod: String, CaseIterable, Sendable {
    case deactivateKey = "DeactivateKey"
    case compromiseKey = "CompromiseKey"
    case scheduleDestruction = "ScheduleDestruction"
    case cancelDestruction = "CancelDestruction"
    case destroyKey = "DestroyKey"
    case getReceipt = "GetReceipt"
    case getKeyUsage = "GetKeyUsage"
    case setKeyFloor = "SetKeyFloor"
    case setAutoRotation = "SetAutoRotation"
    case getAutoRotation = "GetAutoRotation"
    case setCachePolicy = "SetCachePolicy"
    case getCachePolicy = "GetCachePolicy"
    case describeEpochs = "DescribeEpochs"
    case requestTurnover = "RequestTurnover"
    case configureTurnover = "ConfigureTurnover"
    case attestWipe = "AttestWipe"

    package var path: String { "/claviger.v1.LifecycleService/\(rawValue)" }

    var changesNothing: Bool {
        [.getReceipt, .getKeyUsage, .getAutoRotation, .getCachePolicy, .describeEpochs].contains(self)
    }
}

extension FailoverClient {
    /// Calls one of the five methods that change a state: of one version, or of all.
    package func changeState(
        _ method: LifecycleMethod, of name: String, version: UInt32? = nil, days: UInt32? = nil,
        evenIfUsed: Bool = false, overriding clusters: [String] = [], evenIfCached: Bool = false, reason: String = "",
        expectedGeneration: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        var request = Claviger_V1_KeyStateRequest()
        request.name = name
        request.evenIfUsed = evenIfUsed
        request.evenIfCached = evenIfCached
        request.overrideClusters = clusters
        request.reason = reason
        if let version { request.version = version }
        if let days { request.days = days }
        request.expectedGeneration = expectedGeneration
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(method, request, to: name, timeout: timeout)
    }

    /// How far a version is gone; the primary one if none is named.
    package func receipt(for name: String, version: UInt32?) async throws(ClientError) -> Claviger_V1_Receipt {
        var request = Claviger_V1_GetReceiptRequest()
        request.name = name
        if let version { request.version = version }
        return try await send(.getReceipt, request, to: name)
    }

    /// Who used which version last.
    package func usage(of name: String) async throws(ClientError) -> Claviger_V1_KeyUsage {
        try await send(.getKeyUsage, Claviger_V1_GetKeyUsageRequest.with { $0.name = name }, to: name)
    }

    /// Sets the oldest version that may be used, or only says whom that would hit.
    package func setFloor(
        _ version: UInt32, of name: String, isDryRun: Bool, overriding clusters: [String] = [],
        evenIfCached: Bool = false, expectedGeneration: UInt64 = 0
    ) async throws(ClientError) -> Claviger_V1_SetKeyFloorResponse {
        var request = Claviger_V1_SetKeyFloorRequest()
        request.name = name
        request.version = version
        request.dryRun = isDryRun
        request.evenIfCached = evenIfCached
        request.overrideClusters = clusters
        request.expectedGeneration = expectedGeneration
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(LifecycleMethod.setKeyFloor.path, request, toLeaderOf: name, changesNothing: isDryRun)
    }

    /// Of a key or of `placement/tenant`.
    package func autoRotation(of name: String) async throws(ClientError) -> Claviger_V1_AutoRotation {
        try await send(.getAutoRotation, Claviger_V1_GetAutoRotationRequest.with { $0.name = name }, to: name)
    }

    /// Replaces all bounds of a key or of `placement/tenant`.
    package func setAutoRotation(
        _ rotation: Claviger_V1_AutoRotation, of name: String
    ) async throws(ClientError) -> Claviger_V1_AutoRotation {
        var request = Claviger_V1_SetAutoRotationRequest()
        request.name = name
        request.rotation = rotation
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.setAutoRotation, request, to: name)
    }

    /// The cache policy in force for a key, or the default of `placement/tenant`.
    package func cachePolicy(of name: String) async throws(ClientError) -> Claviger_V1_CachePolicy {
        try await send(.getCachePolicy, Claviger_V1_GetCachePolicyRequest.with { $0.name = name }, to: name)
    }

    /// Replaces both bounds of a key or of `placement/tenant`.
    package func setCachePolicy(
        _ policy: Claviger_V1_CachePolicy, of name: String
    ) async throws(ClientError) -> Claviger_V1_CachePolicy {
        var request = Claviger_V1_SetCachePolicyRequest()
        request.name = name
        request.policy = policy
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.setCachePolicy, request, to: name)
    }

    /// Where the epochs of a placement stand.
    package func epochs(of placement: String) async throws(ClientError) -> Claviger_V1_Epochs {
        let request = Claviger_V1_DescribeEpochsRequest.with { $0.placement = placement }
        return try await send(.describeEpochs, request, to: placement + "/")
    }

    /// Has the epoch key replaced, and every tenant key if asked.
    package func requestTurnover(of placement: String, tenantKeys: Bool) async throws(ClientError) -> Claviger_V1_Epochs
    {
        var request = Claviger_V1_RequestTurnoverRequest()
        request.placement = placement
        request.tenantKeys = tenantKeys
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.requestTurnover, request, to: placement + "/")
    }

    /// Changes the settings that are given, in milliseconds.
    package func configureTurnover(
        of placement: String, epochPeriod: Int64?, backupRetention: Int64?, auditRetention: Int64? = nil
    ) async throws(ClientError) -> Claviger_V1_Epochs {
        var request = Claviger_V1_ConfigureTurnoverRequest()
        request.placement = placement
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        if let epochPeriod { request.epochPeriodMs = epochPeriod }
        if let backupRetention { request.backupRetentionMs = backupRetention }
        if let auditRetention { request.auditRetentionMs = auditRetention }
        return try await send(.configureTurnover, request, to: placement + "/")
    }

    /// Vouches that the disk of a former holder is destroyed.
    package func attestWipe(
        of node: String, incarnation: UInt32, in placement: String
    ) async throws(ClientError) -> Claviger_V1_Epochs {
        var request = Claviger_V1_AttestWipeRequest()
        request.placement = placement
        request.node = node
        request.incarnation = incarnation
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.attestWipe, request, to: placement + "/")
    }

    private func send<Response: Message>(
        _ method: LifecycleMethod, _ request: some Message, to name: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Response {
        try await send(method.path, request, toLeaderOf: name, changesNothing: method.changesNothing, timeout: timeout)
    }
}
