import FoundationEssentials
package import NIOCore
import SwiftProtobuf

/// The methods of the service for publications and subscriptions.
package enum PublicationMethod: String, CaseIterable, Sendable {
    case publish = "PublishKey"
    case revoke = "RevokePublication"
    case listPublications = "ListPublications"
    case attestWipe = "AttestPartnerWipe"
    case subscribe = "SubscribeKey"
    case listSubscriptions = "ListSubscriptions"
    case removeSubscription = "RemoveSubscription"
    case pull = "Pull"

    package var path: String { "/claviger.v1.PublicationService/\(rawValue)" }

    /// How much longer than usual a node may take. It waits for other holders, for a rotation or for the first pull.
    fileprivate var extraTime: TimeAmount {
        switch self {
        case .publish, .attestWipe, .pull: .zero
        case .listPublications, .listSubscriptions, .removeSubscription: .seconds(3)
        case .revoke, .subscribe: .seconds(6)
        }
    }
}

extension FailoverClient {
    /// Publishes a key to a partner, or changes the terms.
    package func publishKey(
        _ name: String, to partner: String, actions: [String], leaseMilliseconds: Int64
    ) async throws(ClientError) -> Claviger_V1_PublicationResponse {
        var request = Claviger_V1_PublishKeyRequest()
        request.name = name
        request.partner = partner
        request.actions = actions
        request.leaseMs = leaseMilliseconds
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.publish, request, about: name)
    }

    /// Ends a publication. The answer has the key after the rotation that this causes.
    package func revokePublication(of name: String, to partner: String) async throws(ClientError)
        -> Claviger_V1_PublicationResponse
    {
        var request = Claviger_V1_RevokePublicationRequest()
        request.name = name
        request.partner = partner
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.revoke, request, about: name)
    }

    /// Vouches for a partner's wipe of one key, or without a `key` of all keys of the placement.
    package func attestWipe(byPartner partner: String, in placement: String, key: String = "")
        async throws(ClientError) -> Claviger_V1_AttestPartnerWipeResponse
    {
        var request = Claviger_V1_AttestPartnerWipeRequest()
        request.placement = placement
        request.partner = partner
        request.key = key
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(.attestWipe, request, about: placement + "/")
    }

    /// All pages of the publications in a placement, or under a longer prefix of keys.
    package func publications(in prefix: String) async throws(ClientError) -> [Claviger_V1_Publication] {
        var request = Claviger_V1_ListPublicationsRequest()
        request.prefix = prefix.contains("/") ? prefix : prefix + "/"
        return try await allPages { token throws(ClientError) in
            request.pageToken = token
            let page: Claviger_V1_ListPublicationsResponse = try await send(
                .listPublications, request, about: request.prefix)
            return (page.publications, page.nextPageToken)
        }
    }

    /// Subscribes to the key `source` of a partner, whose copy gets the `name`.
    package func subscribe(_ name: String, to source: String, of partner: String) async throws(ClientError)
        -> Claviger_V1_Subscription
    {
        var request = Claviger_V1_SubscribeKeyRequest()
        request.name = name
        request.partner = partner
        request.source = source
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let reply: Claviger_V1_SubscriptionResponse = try await send(.subscribe, request, about: name)
        return reply.subscription
    }

    /// All pages of the subscriptions in a placement, or under a longer prefix of keys.
    package func subscriptions(in prefix: String) async throws(ClientError) -> [Claviger_V1_Subscription] {
        var request = Claviger_V1_ListSubscriptionsRequest()
        request.prefix = prefix.contains("/") ? prefix : prefix + "/"
        return try await allPages { token throws(ClientError) in
            request.pageToken = token
            let page: Claviger_V1_ListSubscriptionsResponse = try await send(
                .listSubscriptions, request, about: request.prefix)
            return (page.subscriptions, page.nextPageToken)
        }
    }

    /// Destroys a copy, and ends its subscription.
    package func removeSubscription(_ name: String, evenIfUsed: Bool, withoutReport: Bool) async throws(ClientError) {
        var request = Claviger_V1_RemoveSubscriptionRequest()
        request.name = name
        request.evenIfUsed = evenIfUsed
        request.withoutReport = withoutReport
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let _: Claviger_V1_RemoveSubscriptionResponse = try await send(.removeSubscription, request, about: name)
    }

    /// Asks each of the owner's nodes at most once. A pull may arrive twice, so a slow node gets a rival.
    package func pull(_ request: Claviger_V1_PullRequest, timeout: TimeAmount) async throws(ClientError)
        -> Claviger_V1_PullResponse
    {
        try await send(
            PublicationMethod.pull.path, request, route: .anywhere, mayHedge: true, timeout: timeout, asksOnce: true)
    }

    private func send<Response: Message>(
        _ method: PublicationMethod, _ request: some Message, about name: String
    ) async throws(ClientError) -> Response {
        try await send(
            method.path, request, route: try route(toKey: name, isWrite: true), mayHedge: false, timeout: nil,
            changesNothing: method == .listPublications || method == .listSubscriptions, extraTime: method.extraTime)
    }

    private func allPages<Item>(
        _ page: (_ token: String) async throws(ClientError) -> (items: [Item], next: String)
    ) async throws(ClientError) -> [Item] {
        var all: [Item] = []
        var token = ""
        var seen: Set<String> = []
        repeat {
            guard seen.insert(token).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            let (items, next) = try await page(token)
            all += items
            token = next
        } while !token.isEmpty
        return all
    }
}
