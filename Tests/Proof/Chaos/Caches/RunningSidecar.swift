import CacheSidecar
import FoundationEssentials
import Glibc
import LocalDeployment
import NIOCore
import SwiftProtobuf
import Synchronization
import TestSupport
import UnaryGRPC

/// One `claviger cache serve`, and the connection of its application.
final class RunningSidecar: Sendable {
    let name: String
    private let process: DetachedProcess
    private let client: UnaryClient
    private let wasKilled = Atomic<Bool>(false)

    init(_ name: String, process: DetachedProcess, socket: String, on loop: any EventLoop) throws {
        self.name = name
        self.process = process
        client = try UnaryClient(target: .unixSocket(path: socket), eventLoop: loop)
    }

    /// From then on, a failed call says nothing about the cache.
    var isKilled: Bool { wasKilled.load(ordering: .sequentiallyConsistent) }

    func kill() async {
        guard !wasKilled.exchange(true, ordering: .sequentiallyConsistent) else { return }
        process.send(SIGKILL)
        await client.close()
        _ = try? await blocking { [process] in process.wait() }
    }

    func seal(_ plaintext: [UInt8], key: String) async throws -> [UInt8] {
        var request = Claviger_Cache_V1_SealRequest()
        request.key = key
        request.plaintext = Data(plaintext)
        let reply: Claviger_Cache_V1_SealResponse = try await call(.seal, request)
        return Array(reply.message)
    }

    func open(_ message: [UInt8]) async throws -> [UInt8] {
        var request = Claviger_Cache_V1_OpenRequest()
        request.message = Data(message)
        let reply: Claviger_Cache_V1_OpenResponse = try await call(.open, request)
        return Array(reply.plaintext)
    }

    private func call<Reply: Message>(_ method: CacheMethod, _ request: some Message) async throws -> Reply {
        let bytes: [UInt8] = try request.serializedBytes()
        let reply = try await client.call(method.path, ByteBuffer(bytes: bytes), deadline: .now() + .seconds(15))
        return try Reply(serializedBytes: Array(reply.readableBytesView))
    }
}
