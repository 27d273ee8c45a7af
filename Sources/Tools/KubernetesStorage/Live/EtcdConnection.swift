import Addressing
import EtcdAPI
import FoundationEssentials
import NIOCore
import NIOPosix
import SwiftProtobuf
import Transport
import UnaryGRPC

/// Reads from the members of one etcd cluster. It stays with a member until that one fails, and cannot write.
final class EtcdConnection {
    /// Why a range has no answer, where another request may have one.
    enum Obstacle: Error { case compacted, tooLarge }

    /// A page may exceed its planned size many times, when large objects follow small ones.
    private static let maximumReplyBytes = 32 << 20
    private static let rounds = 3

    private let members: [(url: String, client: UnaryClient)]
    private var current = 0

    init(members urls: [WebURL], credentials: TLSCredentials) throws {
        var configuration = UnaryClientConfiguration()
        configuration.connectTimeout = .seconds(10)
        configuration.keepaliveTimeout = .seconds(20)
        configuration.maximumReplyBytes = Self.maximumReplyBytes
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        members = try urls.map { url in
            let target: UnaryTarget =
                url.usesTLS
                ? .foreignTLS(host: url.host, port: url.port, credentials: credentials)
                : .cleartext(host: url.host, port: url.port)
            return (url.origin, try UnaryClient(target: target, configuration: configuration, eventLoop: loop))
        }
    }

    /// The URL of the member that answered last.
    var name: String { members[current].url }

    func close() async { for member in members { await member.client.close() } }

    /// Asks every member, so that members of different clusters are not taken for one another.
    func clusterID() async throws -> UInt64 {
        var request = Etcdserverpb_RangeRequest()
        request.key = Data([0])
        var answers: [(member: Int, id: UInt64)] = []
        for member in members.indices where members.count > 1 {
            if let reply = try? await call(member, request) { answers.append((member, reply.header.clusterID)) }
        }
        guard let first = answers.first else { return try await range(request).header.clusterID }
        if let other = answers.first(where: { $0.id != first.id }) {
            throw InspectionFailure(
                "\(members[first.member].url) and \(members[other.member].url) belong to different etcd clusters; "
                    + "give each cluster an --etcd of its own")
        }
        current = first.member
        return first.id
    }

    /// A linearizable read. Throws an `Obstacle` or an `InspectionFailure`.
    func range(_ request: Etcdserverpb_RangeRequest) async throws -> Etcdserverpb_RangeResponse {
        var causes: [String] = []
        for round in 0..<Self.rounds {
            try await Task.sleep(for: .milliseconds(300 * round))
            causes = []
            for _ in members {
                do {
                    return try await call(current, request)
                } catch let status as GRPCStatus {
                    if let obstacle = Self.obstacle(status) { throw obstacle }
                    causes.append("\(name): \(cause(of: status))")
                    current = (current + 1) % members.count
                }
            }
        }
        throw InspectionFailure(
            "etcd cannot be read: \(causes.joined(separator: "; ")). Compare --etcd, --etcd-ca, --etcd-cert and "
                + "--etcd-key with the API server's options for etcd")
    }

    private func call(_ member: Int, _ request: Etcdserverpb_RangeRequest) async throws -> Etcdserverpb_RangeResponse {
        let message = ByteBuffer(bytes: try request.serializedBytes() as [UInt8])
        let reply = try await members[member].client.call(
            "/etcdserverpb.KV/Range", message, deadline: .now() + .seconds(60))
        let bytes = reply.withUnsafeReadableBytes { Data($0) }
        guard let response = try? Etcdserverpb_RangeResponse(serializedBytes: bytes), response.header.revision > 0
        else { throw GRPCStatus(.internal, "the answer is not that of etcd") }
        return response
    }

    /// An etcd without TLS answers the first message of a handshake by closing the connection.
    private func cause(of status: GRPCStatus) -> String {
        guard name.hasPrefix("https://"), status.message.contains(ConnectionFailure.Cause.closed.description)
        else { return status.message }
        return "\(status.message), as an etcd without TLS does; such an etcd needs http://"
    }

    private static func obstacle(_ status: GRPCStatus) -> Obstacle? {
        if status.code == .outOfRange, status.message.contains("compacted") { return .compacted }
        // The first text is that of the own client, and the second that of a proxy in front of etcd.
        let isTooLarge = status.message.contains("above the limit") || status.message.contains("larger than max")
        return isTooLarge ? .tooLarge : nil
    }
}
