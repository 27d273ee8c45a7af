import ClientAPI
import FoundationEssentials
package import KeyModel
package import KeyOperations
package import NIOCore
import ServiceCore
import SwiftProtobuf
package import UnaryGRPC

/// Serves the records of Kubernetes clusters.
package struct KubernetesHandler: NativeHandler {
    package let methods = KubernetesMethod.allCases.map(\.path)
    private let service: ClusterRecordService

    package init(service: ClusterRecordService) { self.service = service }

    package func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer {
        let context = try call.context()
        switch KubernetesMethod.allCases[call.methodIndex] {
        case .recordCluster: return try encode(await record(decode(call), in: context))
        case .listClusterRecords: return try encode(await list(decode(call), in: context))
        case .forgetCluster: return try encode(await forget(decode(call), in: context))
        }
    }

    private func record(
        _ request: Claviger_V1_RecordClusterRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_RecordClusterResponse {
        var inspection = ClusterInspection()
        inspection.isLive = request.live
        inspection.beganAt = request.began
        inspection.origin = Array(request.origin)
        inspection.primaryAtBegin = request.primaryVersion == 0 ? nil : KeyVersionNumber(request.primaryVersion)
        inspection.counts = request.counts.map {
            KubernetesRecord.Count(resource: $0.resource, version: KeyVersionNumber($0.version), objects: $0.objects)
        }
        let written = try await service.record(
            inspection, of: request.cluster, key: Self.keyID(request.keyID), in: request.placement,
            expected: request.expectedRevision, idempotencyKey: Array(request.idempotencyKey), context: context)
        var reply = Claviger_V1_RecordClusterResponse()
        reply.record = written.value.message
        reply.consistencyToken = Data(written.token.encoded)
        return reply
    }

    private func list(
        _ request: Claviger_V1_ListClusterRecordsRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_ListClusterRecordsResponse {
        let token = request.pageToken.isEmpty ? nil : try Self.keyID(request.pageToken, field: "page_token")
        let page = try await service.list(in: request.placement, after: token, context: context)
        var reply = Claviger_V1_ListClusterRecordsResponse()
        reply.records = page.records.map(\.message)
        reply.nextPageToken = Data(page.next?.bytes ?? [])
        reply.readAt = page.readAt
        reply.partial = page.isPartial
        return reply
    }

    private func forget(
        _ request: Claviger_V1_ForgetClusterRequest, in context: RequestContext
    ) async throws(KMSError) -> Claviger_V1_ForgetClusterResponse {
        let token = try await service.forget(
            request.cluster, key: Self.keyID(request.keyID), in: request.placement, expected: request.expectedRevision,
            idempotencyKey: Array(request.idempotencyKey), context: context)
        var reply = Claviger_V1_ForgetClusterResponse()
        reply.consistencyToken = Data(token.encoded)
        return reply
    }

    private static func keyID(_ bytes: Data, field: String = "key_id") throws(KMSError) -> KeyID {
        guard let id = KeyID(bytes) else { throw KMSError(.invalidRequest, "\(field) must have 16 bytes") }
        return id
    }
}

extension RecordedCluster {
    /// The most risks of one record, so that a key with many versions does not fill an answer.
    private static let maximumRisks = 16

    var message: Claviger_V1_ClusterRecord {
        var message = Claviger_V1_ClusterRecord()
        message.cluster = record.cluster
        message.key = key.name.description
        message.keyID = Data(key.id.bytes)
        message.live = record.isLive
        message.revision = record.revision
        message.inspected = record.inspectedAt
        message.origin = Data(record.origin)
        message.neededFrom = record.neededFrom?.rawValue ?? 0
        message.neededFromActivated = record.neededFrom.flatMap(key.version)?.activatedAt ?? 0
        message.primaryVersion = key.primary.rawValue
        message.counts = record.counts.map { count in
            var row = Claviger_V1_ClusterRecord.Count()
            row.resource = count.resource
            row.version = count.version.rawValue
            row.objects = count.objects
            return row
        }
        let all = risks
        message.risks = Array(
            (all.filter(\.holdsDestruction) + all.filter { !$0.holdsDestruction }).prefix(Self.maximumRisks))
        return message
    }

    private var risks: [Claviger_V1_ClusterRecord.Risk] {
        let missing = Set(record.counts.map(\.version)).subtracting(key.versions.map(\.originalNumber))
        let needed = key.versions.filter { record.needs($0.originalNumber) }
        let ofPresent = needed.compactMap { version -> Claviger_V1_ClusterRecord.Risk? in
            var risk = Claviger_V1_ClusterRecord.Risk()
            risk.version = version.number.rawValue
            risk.madeAs = version.madeAs?.rawValue ?? 0
            risk.state = key.state(of: version)
            risk.decrypts = [.pending, .active, .deactivated].contains(risk.state)
            if risk.decrypts, !key.isEnabled {
                risk.state = .disabled
                risk.decrypts = false
            }
            risk.holdsDestruction = record.holds(version)
            risk.expires = version.state == .destroyed ? 0 : version.expiry?.date ?? 0
            return risk.decrypts && risk.expires == 0 ? nil : risk
        }
        return ofPresent + missing.sorted().map { number in .with { $0.version = number.rawValue } }
    }
}

extension Claviger_V1_KeyResponse {
    /// This answer with the records of its key.
    func adding(_ records: [RecordedCluster]) -> Self {
        var reply = self
        reply.clusterRecords = records.map(\.message)
        return reply
    }
}
