package import AccessOperations
import Bytes
import ClientAPI
import FoundationEssentials
package import KeyModel
package import NIOCore
import ServiceCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves the administration of a placement's partners.
package struct PartnerHandler: NativeHandler {
    package let methods = PartnerMethod.allCases.map(\.path)
    private let service: PartnerService

    package init(service: PartnerService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch PartnerMethod.allCases[call.methodIndex] {
        case .describe: return try encode(await describe(decode(call), in: context))
        case .add: return try encode(await add(decode(call), in: context))
        case .list:
            let request: Claviger_V1_ListPartnersRequest = try decode(call)
            var reply = Claviger_V1_ListPartnersResponse()
            reply.partners = try await service.list(in: request.placement, in: context).map(\.message)
            return try encode(reply)
        case .remove:
            let request: Claviger_V1_RemovePartnerRequest = try decode(call)
            let token = try await service.remove(
                request.name, from: request.placement, idempotencyKey: Array(request.idempotencyKey), in: context)
            var reply = Claviger_V1_RemovePartnerResponse()
            reply.consistencyToken = Data(token.encoded)
            return try encode(reply)
        }
    }

    private func describe(_ request: Claviger_V1_DescribeAsPartnerRequest, in context: RequestContext)
        async throws(KMSError) -> Claviger_V1_DescribeAsPartnerResponse
    {
        let own = try await service.describe(request.placement, in: context)
        var reply = Claviger_V1_DescribeAsPartnerResponse()
        reply.declaration.trustDomain = own.trustDomain
        reply.declaration.authorities = own.authorities.map { Data($0.certificate) }
        if let federation = own.federation { reply.declaration.federation = federation.message }
        reply.fingerprint = own.fingerprint
        return reply
    }

    private func add(_ request: Claviger_V1_AddPartnerRequest, in context: RequestContext) async throws(KMSError)
        -> Claviger_V1_AddPartnerResponse
    {
        let sent = request.declaration
        let declaration = PartnerService.Declaration(
            trustDomain: sent.trustDomain, authorities: sent.authorities.map(Array.init),
            federation: sent.hasFederation ? try Partner.Federation(sent.federation) : nil)
        let written = try await service.add(
            request.name, as: declaration, operatedUnder: request.operatedUnder,
            fingerprint: request.expectedFingerprint, in: request.placement,
            idempotencyKey: Array(request.idempotencyKey), in: context)
        var reply = Claviger_V1_AddPartnerResponse()
        reply.partner = written.value.partner.message
        reply.changed = written.value.isChanged
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }
}

extension Partner {
    fileprivate var message: Claviger_V1_Partner {
        var message = Claviger_V1_Partner()
        message.name = name
        message.trustDomain = trustDomain
        message.authorities = authorities.map { authority in
            .with {
                $0.keyFingerprint = authority.key
                $0.expires = authority.expiresAt
            }
        }
        if let federation { message.federation = federation.message }
        message.operatedUnder = operatedUnder
        message.fingerprint = fingerprint
        message.issuer = issuer
        message.changed = changedAt
        return message
    }
}

extension Partner.Federation {
    fileprivate init(_ message: Claviger_V1_PartnerFederation) throws(KMSError) {
        guard let clusterID = Hexadecimal.decode(message.clusterID), clusterID.count == 16 else {
            throw KMSError(.invalidRequest, "the ID of the partner's federation must have 32 hexadecimal digits")
        }
        self.init(
            clusterID: clusterID, placement: try PlacementName(message.placement),
            allowedJurisdictions: message.jurisdictions, servePlaintextAt: message.servePlaintextAt,
            regions: message.regions.map { Region(name: $0.name, cloud: $0.cloud, jurisdictions: $0.jurisdictions) },
            endpoints: message.endpoints)
    }

    fileprivate var message: Claviger_V1_PartnerFederation {
        var message = Claviger_V1_PartnerFederation()
        message.clusterID = Hexadecimal.encode(clusterID)
        message.placement = placement.rawValue
        message.jurisdictions = allowedJurisdictions
        message.servePlaintextAt = servePlaintextAt
        message.regions = regions.map { region in
            .with {
                $0.name = region.name
                $0.cloud = region.cloud
                $0.jurisdictions = region.jurisdictions
            }
        }
        message.endpoints = endpoints
        return message
    }
}
