import Addressing
import KMIPClient
import NIOCore
import NIOPosix
import TTLV
import Transport
import UnaryGRPC

/// A KMIP server, and the certificate to show it.
struct KMIPTarget: Sendable {
    let address: HostPort
    let tls: TLSContext

    /// Returns when the connection has carried a call.
    func connect(on loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.any()) async throws
        -> KMIPClientConnection
    {
        let connection = try await KMIPClientConnection.open(
            to: address, tls: tls, limits: TTLVLimits(), deadline: .now() + .seconds(10), on: loop
        ).get()
        do {
            _ = try await connection.payload(of: KMIPClientCall(.discoverVersions, []))
            return connection
        } catch {
            await connection.close()
            throw error
        }
    }
}

extension KMIPClientConnection: LoadClient {
    /// The message is a whole request, which names its operation itself.
    func send(_ method: String, _ message: ByteBuffer, deadline: NIODeadline, then: @escaping UnaryClient.Completion) {
        send(message, deadline: deadline).assumeIsolated().whenComplete { result in
            then(result.mapError { GRPCStatus(.unavailable, "\($0)") })
        }
    }

    func close() async {
        let closing: EventLoopFuture<Void> = close()
        try? await closing.get()
    }

    /// One call beside a load.
    func payload(of request: KMIPClientCall) async throws -> TTLVItem {
        switch try await call(request, deadline: .now() + .seconds(30)).get() {
        case .success(let payload): return payload
        case .failure(let reason):
            throw BenchFailure("\(request.operation.name) has failed with \(reason?.name ?? "an unknown reason")")
        }
    }
}
