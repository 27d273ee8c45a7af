import ClientAPI
import FoundationEssentials
package import KeyModel
package import KeyOperations
package import NIOCore
import ServiceCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves publications, subscriptions, and the pulls of partners.
package struct PublicationHandler: NativeHandler {
    package let methods = PublicationMethod.allCases.map(\.path)
    private let keys: KeyServices

    package init(keys: KeyServices) { self.keys = keys }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch PublicationMethod.allCases[call.methodIndex] {
        case .publish: return try encode(await publish(decode(call), in: context))
        case .revoke: return try encode(await revoke(decode(call), in: context))
        case .listPublications: return try encode(await listPublications(decode(call), in: context))
        case .attestWipe: return try encode(await attestWipe(decode(call), in: context))
        case .subscribe: return try encode(await subscribe(decode(call), in: context))
        case .listSubscriptions: return try encode(await listSubscriptions(decode(call), in: context))
        case .removeSubscription: return try encode(await removeSubscription(decode(call), in: context))
        case .pull:
            let pull = try SealedPull(decode(call))
            var reply = Claviger_V1_PullResponse()
            reply.answers = try await keys.pulls.pull(pull, in: context).map(\.message)
            return try encode(reply)
        }
    }

    private func publish(_ request: Claviger_V1_PublishKeyRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_PublicationResponse
    {
        let terms = PublicationTerms(actions: try Self.actions(request.actions), leaseLength: request.leaseMs)
        return try await keys.publications.publish(
            request.name, to: request.partner, under: terms, idempotencyKey: Array(request.idempotencyKey), in: context
        ).message
    }

    /// The group `use` stands for all actions that can be published.
    private static func actions(_ words: [String]) throws(KMSError) -> [Action] {
        let all = PublicationTerms.publishableActions
        let known = [ActionGroup.use.rawValue] + all.map(\.rawValue)
        guard words.allSatisfy(known.contains) else {
            throw KMSError(.invalidRequest, "an action of a publication is one of \(known.joined(separator: ", "))")
        }
        return all.filter { words.contains($0.rawValue) || words.contains(ActionGroup.use.rawValue) }
    }

    private func revoke(_ request: Claviger_V1_RevokePublicationRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_PublicationResponse
    {
        try await keys.publications.revoke(
            request.name, from: request.partner, idempotencyKey: Array(request.idempotencyKey), in: context
        ).message
    }

    private func listPublications(_ request: Claviger_V1_ListPublicationsRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_ListPublicationsResponse
    {
        let page = try await keys.publications.list(prefix: request.prefix, after: request.pageToken, in: context)
        var reply = Claviger_V1_ListPublicationsResponse()
        reply.publications = page.items.map(\.message)
        reply.nextPageToken = page.next
        reply.partial = page.isPartial
        return reply
    }

    private func attestWipe(_ request: Claviger_V1_AttestPartnerWipeRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_AttestPartnerWipeResponse
    {
        let written = try await keys.publications.attestWipe(
            by: request.partner, of: request.key, in: request.placement, idempotencyKey: Array(request.idempotencyKey),
            in: context)
        var reply = Claviger_V1_AttestPartnerWipeResponse()
        reply.attestedVersions = UInt64(written.value)
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func subscribe(_ request: Claviger_V1_SubscribeKeyRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_SubscriptionResponse
    {
        let written = try await keys.subscriptions.subscribe(
            request.name, to: request.source, of: request.partner, idempotencyKey: Array(request.idempotencyKey),
            in: context)
        var reply = Claviger_V1_SubscriptionResponse()
        reply.subscription = written.value.message
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func listSubscriptions(_ request: Claviger_V1_ListSubscriptionsRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_ListSubscriptionsResponse
    {
        let page = try await keys.subscriptions.list(prefix: request.prefix, after: request.pageToken, in: context)
        var reply = Claviger_V1_ListSubscriptionsResponse()
        reply.subscriptions = page.items.map(\.message)
        reply.nextPageToken = page.next
        reply.partial = page.isPartial
        return reply
    }

    private func removeSubscription(_ request: Claviger_V1_RemoveSubscriptionRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_RemoveSubscriptionResponse
    {
        let token = try await keys.subscriptions.remove(
            request.name, evenIfUsed: request.evenIfUsed, reportsWipe: !request.withoutReport,
            idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_RemoveSubscriptionResponse()
        reply.consistencyToken = Data(token.encoded)
        return reply
    }
}

extension Written<PublicationStatus> {
    fileprivate var message: Claviger_V1_PublicationResponse {
        var message = Claviger_V1_PublicationResponse()
        message.publication = value.message
        message.key = value.key.message
        message.consistencyToken = Data(token.encoded)
        return message
    }
}

extension PublicationStatus {
    fileprivate var message: Claviger_V1_Publication {
        var message = Claviger_V1_Publication()
        message.key = key.name.description
        message.keyID = Data(key.id.bytes)
        message.partner = publication.partner
        message.trustDomain = publication.site.trustDomain
        message.partnerPlacement = publication.site.placement.rawValue
        message.state = state
        message.actions = publication.terms.actions.map(\.rawValue)
        message.leaseMs = publication.terms.leaseLength
        message.published = publication.publishedAt
        message.publishedBy = publication.publishedBy
        message.ended = publication.endedAt ?? 0
        message.leaseEnd = publication.lease?.date ?? publication.leaseEndedAt
        message.lastPull = lastPull
        message.delivered = delivered.map(\.rawValue)
        message.confirmed = confirmed.map(\.rawValue)
        message.awaited = awaited?.rawValue ?? 0
        message.openWipes = openWipes.map(\.rawValue)
        message.declaredWipes = declaredWipes.map(\.rawValue)
        message.attestedWipes = attestedWipes.map(\.rawValue)
        message.needsRotation = needsRotation
        return message
    }
}

extension SubscriptionStatus {
    fileprivate var message: Claviger_V1_Subscription {
        var message = Claviger_V1_Subscription()
        message.name = subscription.name.description
        message.partner = subscription.partner
        message.source = subscription.source.description
        message.state = state.rawValue
        message.created = subscription.createdAt
        message.keyID = Data(subscription.key?.bytes ?? [])
        if let copy, let origin = copy.origin {
            message.actions = origin.terms.actions.map(\.rawValue)
            message.leaseMs = origin.terms.leaseLength
            message.leaseEnd = origin.lease?.date ?? 0
            message.versions = copy.heldVersions.map(\.rawValue)
        }
        message.disabledHere = subscription.isDisabledHere
        message.disabledByOwner = subscription.isDisabledByOwner
        message.lastPull = lastPull
        message.lastError = problem
        message.reportsWipe = subscription.wipe != nil && subscription.pulls
        return message
    }
}
