import FederationHarness
import NIOCore
import UnaryGRPC

/// One connection that carries a load, whatever its protocol.
protocol LoadClient: Sendable {
    var eventLoop: any EventLoop { get }
    /// Called on `eventLoop`, where the completion runs too.
    func send(_ method: String, _ message: ByteBuffer, deadline: NIODeadline, then: @escaping UnaryClient.Completion)
    func close() async
}

extension UnaryClient: LoadClient {
    func send(_ method: String, _ message: ByteBuffer, deadline: NIODeadline, then: @escaping Completion) {
        call(method, message, deadline: deadline, completion: then)
    }
}

extension HTTP1Connection: LoadClient {
    /// The message is a whole request, which names its method itself.
    func send(_ method: String, _ message: ByteBuffer, deadline: NIODeadline, then: @escaping UnaryClient.Completion) {
        send(message, deadline: deadline, then: then)
    }
}

extension LoadClient {
    /// One call beside a load.
    func reply(to method: String, _ message: ByteBuffer, within time: TimeAmount) async throws -> ByteBuffer {
        let promise = eventLoop.makePromise(of: ByteBuffer.self)
        eventLoop.execute {
            send(method, message, deadline: .now() + time) { promise.completeWith($0.mapError { $0 }) }
        }
        return try await promise.futureResult.get()
    }
}

/// A server, and the client that reaches it.
enum LoadTarget: Sendable {
    case unary(UnaryTarget)
    /// For a server that speaks JSON instead of gRPC.
    case http2(HTTP2Target)
    /// A server of HTTP/1.1, and the path at which it says that it serves.
    case http1(HTTP1Target, healthPath: String)
    case kmip(KMIPTarget)

    /// Returns when the connection carries calls.
    func connect(on loop: any EventLoop) async throws -> any LoadClient {
        switch self {
        case .http2(let target):
            return try await HTTP2Client(target, on: loop)
        case .kmip(let target):
            return try await target.connect(on: loop)
        case .http1(let target, let healthPath):
            let connection = try await HTTP1Connection(target, on: loop)
            let check = "GET \(healthPath) HTTP/1.1\r\nhost: localhost\r\n\r\n"
            _ = try await connection.answer(to: Array(check.utf8), within: .seconds(10))
            return connection
        case .unary(let target):
            var configuration = UnaryClientConfiguration()
            configuration.maximumInFlight = 65_536
            configuration.waitsForReady = true
            configuration.connectTimeout = .seconds(5)
            let client = try UnaryClient(target: target, configuration: configuration, eventLoop: loop)
            do {
                // No server has this method: the answer only shows that the connection carries calls.
                _ = try await client.call("/claviger.bench/Hello", ByteBuffer(), deadline: .now() + .seconds(10))
            } catch  where error.code == .deadlineExceeded || error.code == .unavailable {
                await client.close()
                throw BenchFailure(error.message)
            } catch {}
            return client
        }
    }

    /// One call on a connection of its own.
    func reply(
        to method: String, _ message: ByteBuffer, on loop: any EventLoop, within time: TimeAmount
    ) async throws -> ByteBuffer {
        let client = try await connect(on: loop)
        do {
            let reply = try await client.reply(to: method, message, within: time)
            await client.close()
            return reply
        } catch {
            await client.close()
            throw error
        }
    }
}
