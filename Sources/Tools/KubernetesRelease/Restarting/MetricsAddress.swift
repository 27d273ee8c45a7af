import Addressing
import HTTPClient
import NIOCore
import NIOHTTP1
import NIOSSL

/// The metrics port of a node's pod.
struct MetricsAddress: HTTPEndpoint, Equatable, Sendable {
    private static let maximumAnswerBytes = 16 << 20

    let host: String
    let port: Int

    var usesTLS: Bool { false }

    /// Takes at most a few seconds.
    func report() async -> NodeReport {
        let address = HostPort(host: host, port: port)
        let connections = HTTPConnections(endpoint: self, tls: nil, requiresCloseNotify: false)
        func get(_ path: String) async -> HTTPAnswer? {
            let head = HTTPRequestHead(version: .http1_1, method: .GET, uri: path, headers: ["host": "\(address)"])
            return try? await connections.exchange(
                head, body: [], limit: Self.maximumAnswerBytes, patience: .seconds(3))
        }
        guard let readiness = await get("/readyz"), let metrics = await get("/metrics"), metrics.head.status == .ok
        else { return NodeReport(.silent, complaint: "its metrics port \(address) does not answer the hook") }
        return NodeReport(
            metrics: String(decoding: metrics.body, as: UTF8.self), isReady: readiness.head.status == .ok,
            reasons: String(decoding: readiness.body, as: UTF8.self))
    }
}
