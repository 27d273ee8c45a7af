import FoundationEssentials
import NIOCore
import SwiftProtobuf

/// The methods of the service for the records of Kubernetes clusters.
package enum KubernetesMethod: String, CaseIterable, Sendable {
    case recordCluster = "RecordCluster"
    case listClusterRecords = "ListClusterRecords"
    case forgetCluster = "ForgetCluster"

    package var path: String { "/claviger.v1.KubernetesService/\(rawValue)" }
}

extension FailoverClient {
    /// Stores what a cluster needs of one key. Only the holders of the key's placement get the request.
    package func recordCluster(
        _ request: Claviger_V1_RecordClusterRequest
    ) async throws(ClientError) -> Claviger_V1_ClusterRecord {
        var request = request
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let reply: Claviger_V1_RecordClusterResponse = try await send(.recordCluster, request, to: request.placement)
        return reply.record
    }

    /// All pages of a placement's records, with the time of the first page.
    package func clusterRecords(
        in placement: String
    ) async throws(ClientError) -> Claviger_V1_ListClusterRecordsResponse {
        var request = Claviger_V1_ListClusterRecordsRequest()
        request.placement = placement
        var all: Claviger_V1_ListClusterRecordsResponse = try await send(.listClusterRecords, request, to: placement)
        var tokens: Set<Data> = []
        while !all.nextPageToken.isEmpty {
            guard tokens.insert(all.nextPageToken).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            request.pageToken = all.nextPageToken
            let page: Claviger_V1_ListClusterRecordsResponse = try await send(
                .listClusterRecords, request, to: placement)
            all.records += page.records
            all.nextPageToken = page.nextPageToken
        }
        return all
    }

    /// Removes a record, unless it has changed since it was listed.
    package func forgetCluster(_ record: Claviger_V1_ClusterRecord) async throws(ClientError) {
        var request = Claviger_V1_ForgetClusterRequest()
        request.placement = CiphertextRoute.placement(ofKey: record.key) ?? ""
        request.keyID = record.keyID
        request.cluster = record.cluster
        request.expectedRevision = record.revision
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let _: Claviger_V1_ForgetClusterResponse = try await send(.forgetCluster, request, to: request.placement)
    }

    private func send<Response: Message>(
        _ method: KubernetesMethod, _ request: some Message, to placement: String
    ) async throws(ClientError) -> Response {
        try await send(method.path, request, toLeaderOf: placement + "/", changesNothing: method == .listClusterRecords)
    }
}
