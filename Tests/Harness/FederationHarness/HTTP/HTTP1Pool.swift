import NIOCore
import Synchronization

/// The kept connections of one client. It never repeats a request.
final class HTTP1Pool: Sendable {
    /// A proxy may spend a node's ten seconds before it asks the next one.
    private static let patience = TimeAmount.seconds(20)

    private let target: HTTP1Target
    private let loop: any EventLoop
    private let idle = Mutex<[HTTP1Connection]>([])

    init(_ target: HTTP1Target, on loop: any EventLoop) {
        self.target = target
        self.loop = loop
    }

    /// The body of the answer. Throws unless its status is 200 or 204.
    func answer(to request: [UInt8]) async throws -> [UInt8] {
        let kept = idle.withLock { $0.popLast() }
        let connection = if let kept { kept } else { try await HTTP1Connection(target, on: loop) }
        do {
            let body = try await connection.answer(to: request, within: Self.patience)
            idle.withLock { $0.append(connection) }
            return body
        } catch {
            await connection.close()
            throw error
        }
    }

    /// Closes the idle connections. A later request makes a new one.
    func close() async {
        for connection in idle.withLock({ exchange(&$0, with: []) }) { await connection.close() }
    }
}
