import Addressing
package import KeyModel
package import MetricsPort
package import NIOCore

extension MetricsServer {
    /// Opens a node's metrics port, which answers `/healthz/PLACEMENT`.
    ///
    /// - Parameter refusal: returns why the node would not serve an Encrypt in a placement, or nil if it would. Without
    ///   this function the node serves no placement, as while it is sealed.
    package static func open(
        on group: any EventLoopGroup, watching watched: [any EventLoop] = [], host: String, port: Int,
        metrics: @escaping @Sendable () -> String, readiness: @escaping @Sendable () -> Readiness,
        refusal: (@Sendable (PlacementName) -> String?)? = nil, isSilent: @escaping @Sendable () -> Bool = { false }
    ) async throws -> MetricsServer {
        let placements = PartProbe(placeholder: "PLACEMENT") { name in
            guard let placement = try? PlacementName(name) else {
                return .unknown("a placement's name has 1 to 63 characters of a-z, 0-9 and -")
            }
            guard let refusal else { return .refuses(readiness().reasons.first ?? "this node serves no placement") }
            return refusal(placement).map { .refuses($0) } ?? .serves
        }
        return try await open(
            at: HostPort(host: host, port: port), on: group, watching: watched, metrics: metrics, readiness: readiness,
            parts: placements, isSilent: isSilent)
    }
}
