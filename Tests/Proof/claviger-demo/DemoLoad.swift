import FederationHarness
import KubernetesKMS

/// The load under which a region dies: that of two busy API servers, or as much of it as this machine can carry.
struct DemoLoad: Sendable, CustomStringConvertible {
    /// Encrypts a second that nodes, plugins and callers achieved together on this machine.
    let capacity: Double

    /// Calls a second of the full load.
    private static let kubernetesRate = 160.0
    private static let writeRate = 10.0
    private static let lifecycleRate = 5.0
    private static let fullRate = 2 * kubernetesRate + writeRate + lifecycleRate
    /// The rest of the machine is for writes, the election and the node that starts again.
    private static let usableShare = 0.2
    /// The time without writes is measured between two of them, so they must not become rare.
    private static let minimumWriteRate = 2.0
    private static let minimumShare = 0.02

    private static let callersForEachPlugin = 4
    private static let measuringTime = Duration.seconds(2)

    /// Lets a few callers encrypt as fast as they are answered.
    static func measure(through sockets: [KMSSocket]) async throws -> DemoLoad {
        let began = ContinuousClock.now
        let calls = try await withThrowingTaskGroup(of: Int.self) { group in
            for socket in sockets {
                for _ in 0..<callersForEachPlugin {
                    group.addTask { try await countEncrypts(at: socket, until: began + measuringTime) }
                }
            }
            return try await group.reduce(0, +)
        }
        return DemoLoad(capacity: Double(calls) / ((ContinuousClock.now - began) / .seconds(1)))
    }

    private static func countEncrypts(at socket: KMSSocket, until end: ContinuousClock.Instant) async throws -> Int {
        var count = 0
        while ContinuousClock.now < end {
            _ = try await socket.encrypt([UInt8](repeating: 0x5a, count: 32))
            count += 1
        }
        return count
    }

    /// The part of the full load that is played.
    private var share: Double { min(1, max(Self.minimumShare, capacity * Self.usableShare / Self.fullRate)) }

    var parts: [Load] {
        [
            Load(.writes, placement: "eu", rate: max(Self.minimumWriteRate, Self.writeRate * share)),
            Load(.lifecycle, placement: "eu", rate: Self.lifecycleRate * share, keys: 3),
            Load(.kubernetes, placement: "eu", rate: Self.kubernetesRate * share, regions: ["eu-west"]),
            Load(.kubernetes, placement: "us", rate: Self.kubernetesRate * share, regions: ["us-east"]),
        ]
    }

    var description: String {
        let rate = parts.map(\.rate).reduce(0, +)
        return "The load is \(Int(rate.rounded())) calls a second; this machine answered \(Int(capacity)) at most."
    }
}
