import Glibc
import NIOCore
import NIOPosix
import SwiftProtobuf
import UnaryGRPC

/// The methods of the seal service, by their names in the protocol.
package enum SealMethod: String, CaseIterable, Sendable {
    case list = "ListSeals"
    case prove = "ProveSeals"
    case add = "AddSeal"
    case remove = "RemoveSeals"
    case rotate = "RotateRootKey"
    case unseal = "Unseal"
    case rewrap = "RewrapSeals"

    package var path: String { "/claviger.v1.SealService/\(rawValue)" }
}

/// Calls the seal service of a node on this machine.
package struct SealClient: Sendable {
    /// Every seal of a node may take its time before it fails.
    private static let timeout = TimeAmount.minutes(5)

    package let socketPath: String

    /// - Parameter data: the node's data directory.
    package init(data: String) {
        let resolved = data.hasPrefix("/") ? nil : realpath(data, nil)
        defer { free(resolved) }
        socketPath = "\(resolved.map { String(cString: $0) } ?? data)/control.sock"
    }

    /// One call on a connection of its own. Throws `GRPCStatus` for a refusal.
    package func call(_ method: SealMethod, _ request: Claviger_V1_SealRequest) async throws -> Claviger_V1_SealResponse
    {
        let client = try UnaryClient(
            target: .unixSocket(path: socketPath), eventLoop: MultiThreadedEventLoopGroup.singleton.any())
        do {
            let bytes: [UInt8] = try request.serializedBytes()
            let reply = try await client.call(method.path, ByteBuffer(bytes: bytes), deadline: .now() + Self.timeout)
            await client.close()
            return try Claviger_V1_SealResponse(serializedBytes: Array(reply.readableBytesView))
        } catch {
            await client.close()
            throw error
        }
    }
}
