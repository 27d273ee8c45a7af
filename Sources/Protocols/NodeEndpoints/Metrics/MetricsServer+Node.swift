import Addressing
package import KeyModel
package import MetricsPort
package import NIOCore

extension MetricsServer {
    /// Opens a node's metrics port, which answers `/quorumz` and `/healthz/PLACEMENT`.
    ///
    /// - Parameters:
    ///   - quorum: says whether the node counts towards its quorums. Without this function it counts towards none, as
    ///     while it is sealed.
    ///   - refusal: returns why the node would not serve an Encrypt in a placement, or nil if it would. Without this
    ///     function the node serves no placement.
    package static func open(
        on group: any EventLoopGroup, watching watched: [any EventLoop] = [], host: String, port: Int,
        metrics: @escaping @Sendable () -> String, readiness: @escaping @Sendable () -> Readiness,
        quorum: (@Sendable () -> Readiness)? = nil, refusal: (@Sendable (PlacementName) -> String?)? = nil,
        isSilent: @escaping @Sendable () -> Bool = { false }
    ) async throws -> MetricsServer {
        let placements = PartProbe(placeholder: "PLACEMENT") { name in
            guard let placement = try? PlacementName(name) else {
                return .unknown("a placement's name has 1 to 63 characters of a-z, 0-9 and -")
            }
            guard let refusal else { return .refuses(readiness().reasons.first ?? "this node serves no placement") }
            return refusal(placement).map { .refuses($0) } ?? .serves
        }
        let outOfQuorums: @Sendable () -> Readiness = { Readiness(isReady: false, reasons: readiness().reasons) }
        return try await open(
            at: HostPort(host: host, port: port), on: group, watching: watched, metrics: metrics, readiness: readiness,
            parts: placements, quorum: quorum ?? outOfQuorums, isSilent: isSilent)
    }
}
