import EtcdAPI
import EtcdClient
import Files
import FoundationEssentials
import Glibc
import LocalDeployment
import NIOCore
import NIOPosix
import SwiftProtobuf
import TestSupport
import Transport
import UnaryGRPC

/// Three members of etcd on this machine, with its default timers: the measure for replicated writes.
struct EtcdCluster: Sendable {
    private struct Member: Sendable {
        let target: LoadTarget
        let pid: Int32
    }

    private let members: [Member]
    let version: String

    var pids: [Int32] { members.map(\.pid) }

    /// Starts the members in `directory`, on six ports from `port` on.
    ///
    /// - Parameter hasTLS: whether clients and peers need TLS and a certificate, as under kubeadm.
    static func start(program: String, directory: String, port: Int, hasTLS: Bool) async throws -> EtcdCluster {
        let identity = hasTLS ? try await blocking { try LoopbackIdentity(in: directory) } : nil
        let tls = hasTLS ? try TLSCredentials(directory: directory) : nil
        let security = ["--", "--peer-"].flatMap { side -> [String] in
            guard let identity else { return [] }
            return [
                "\(side)cert-file", identity.certificate, "\(side)key-file", identity.key,
                "\(side)trusted-ca-file", identity.authority, "\(side)client-cert-auth=true",
            ]
        }
        let host = hasTLS ? "https://127.0.0.1" : "http://127.0.0.1"
        let cluster = (0..<3).map { "m\($0)=\(host):\(port + 3 + $0)" }.joined(separator: ",")
        var members: [Member] = []
        for index in 0..<3 {
            let (client, peer) = ("\(host):\(port + index)", "\(host):\(port + 3 + index)")
            let process = try DetachedProcess.spawn(
                program,
                arguments: [
                    "--name", "m\(index)", "--data-dir", "\(directory)/etcd-\(index)", "--listen-client-urls", client,
                    "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls",
                    peer,
                    "--initial-cluster", cluster, "--initial-cluster-state", "new", "--initial-cluster-token", "bench",
                ] + security, log: "\(directory)/etcd-\(index).log")
            Cleanup.add { process.stop() }
            let secure = tls.map {
                UnaryTarget.tls(host: "127.0.0.1", port: port + index, credentials: $0) { $0 == LoopbackIdentity.uri }
            }
            let target = secure ?? .cleartext(host: "127.0.0.1", port: port + index)
            members.append(Member(target: .unary(target), pid: process.pid))
        }
        return EtcdCluster(members: members, version: Self.version(in: "\(directory)/etcd-0.log"))
    }

    private static func version(in log: String) -> String {
        for _ in 0..<40 {
            let lines = TextFile.lastLines(500, of: log)
            let line = lines.first { $0.contains("etcd Version:") || $0.contains("etcd-version") }
            if let line { return String(line.suffix(40)) }
            usleep(50_000)
        }
        return "unknown"
    }

    /// A generator of load for the member that leads.
    func generator() async throws -> LoadGenerator {
        for _ in 0..<120 {
            for member in members {
                if let status = try? await status(of: member), status.leader != 0,
                    status.leader == status.header.memberID
                {
                    return LoadGenerator(subject: "etcd", target: member.target, server: [member.pid], servers: pids)
                }
            }
            try await Task.sleep(for: .milliseconds(250))
        }
        throw BenchFailure("no member of etcd leads")
    }

    private func status(of member: Member) async throws -> Etcdserverpb_StatusResponse {
        let reply = try await member.target.reply(
            to: "/etcdserverpb.Maintenance/Status", ByteBuffer(), on: MultiThreadedEventLoopGroup.singleton.any(),
            within: .seconds(2))
        return try Etcdserverpb_StatusResponse(serializedBytes: Array(reply.readableBytesView))
    }
}

/// Put of values under keys of 16 bytes.
struct EtcdPutWorkload: Workload {
    let name = "put"
    let method = "/etcdserverpb.KV/Put"
    let itemsPerCall = 1
    let keys: Int
    let size: Int

    func message(_ number: UInt64) -> ByteBuffer {
        var request = Etcdserverpb_PutRequest()
        let name = String(number % UInt64(keys), radix: 16)
        request.key = Data((String(repeating: "k", count: 16 - name.utf8.count) + name).utf8)
        request.value = Data(WriteValue.text(number, size: size).utf8)
        return (try? KeyWorkloads.bytes(request)) ?? ByteBuffer()
    }

    func isGood(_ reply: ByteBuffer) -> Bool { reply.readableBytes > 2 }
}
