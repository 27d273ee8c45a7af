import FoundationEssentials
package import NIOCore

/// The methods of the service for the partners of a placement.
package enum PartnerMethod: String, CaseIterable, Sendable {
    case describe = "DescribeAsPartner"
    case add = "AddPartner"
    case list = "ListPartners"
    case remove = "RemovePartner"

    package var path: String { "/claviger.v1.PartnerService/\(rawValue)" }
}

extension FailoverClient {
    /// What another federation needs to add the placement as a partner.
    package func describeAsPartner(_ placement: String) async throws(ClientError)
        -> Claviger_V1_DescribeAsPartnerResponse
    {
        var request = Claviger_V1_DescribeAsPartnerRequest()
        request.placement = placement
        return try await send(
            PartnerMethod.describe.path, request, route: route(toScope: placement), mayHedge: true, timeout: nil)
    }

    /// Adds or renews a partner. The request gets a new idempotency key.
    package func addPartner(_ request: Claviger_V1_AddPartnerRequest) async throws(ClientError)
        -> Claviger_V1_AddPartnerResponse
    {
        var request = request
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(
            PartnerMethod.add.path, request, toKey: request.placement + "/", isWrite: true, timeout: nil)
    }

    /// The partners of a placement, by name.
    package func partners(in placement: String, timeout: TimeAmount? = nil) async throws(ClientError)
        -> [Claviger_V1_Partner]
    {
        var request = Claviger_V1_ListPartnersRequest()
        request.placement = placement
        let reply: Claviger_V1_ListPartnersResponse = try await send(
            PartnerMethod.list.path, request, route: route(toScope: placement), mayHedge: true, timeout: timeout)
        return reply.partners
    }

    /// Removes a partner.
    package func removePartner(_ name: String, from placement: String) async throws(ClientError) {
        var request = Claviger_V1_RemovePartnerRequest()
        request.placement = placement
        request.name = name
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let _: Claviger_V1_RemovePartnerResponse = try await send(
            PartnerMethod.remove.path, request, toKey: placement + "/", isWrite: true, timeout: nil)
    }
}
