import ClientAPI
import FederationHarness
import Histogram
import NIOCore
import Transport

/// A closed loop of Encrypts through the product's own client, which chooses a holder for each.
struct ClientLoad: Sendable {
    struct Served: Sendable {
        var counts = Tally.Counts()
        /// The calls that each holder has answered.
        var byHolder: [String: Int] = [:]

        mutating func add(_ other: Served) {
            counts.add(other.counts)
            byHolder.merge(other.byHolder, uniquingKeysWith: +)
        }
    }

    private static let warmup = TimeAmount.seconds(1)

    let bench: BenchFederation
    let key: String
    let clients: Int
    /// Over all clients.
    let callers: Int
    let seconds: Double

    /// Makes new clients with this setting, and counts their calls.
    func run(_ balance: Balance) async throws -> Served {
        let endpoints = try bench.running().topology.clientEndpoints
        var configuration = ClientConfiguration(endpoints: endpoints, credentials: bench.credentials)
        configuration.trustDomain = bench.trustDomain
        configuration.balance = balance
        var made: [FailoverClient] = []
        for _ in 0..<clients {
            let client = try await FailoverClient(configuration)
            made.append(client)
            // One client after the other connects, so that no handshake times out and makes a client avoid a holder.
            for endpoint in endpoints { _ = try await client.nodeStatus(node: endpoint.node, timeout: .seconds(30)) }
        }
        let served = await count(callsOf: made)
        for client in made { await client.close() }
        return served
    }

    private func count(callsOf made: [FailoverClient]) async -> Served {
        let start = NIODeadline.now() + Self.warmup
        let window = start..<(start + TimeAmount.nanoseconds(Int64(seconds * 1e9)))
        return await withTaskGroup(of: Served.self) { group in
            for caller in 0..<callers {
                let client = made[caller % made.count]
                group.addTask { await self.call(with: client, counting: window) }
            }
            var total = Served()
            for await served in group { total.add(served) }
            return total
        }
    }

    /// Makes one call after the other until the window ends. A failure counts at any time.
    private func call(with client: FailoverClient, counting window: Range<NIODeadline>) async -> Served {
        let plaintext = [UInt8](repeating: 7, count: 32)
        var served = Served()
        while NIODeadline.now() < window.upperBound {
            let trace = CallTrace(name: "balance")
            let start = NIODeadline.now()
            do {
                _ = try await FailoverClient.$trace.withValue(trace) {
                    try await client.encrypt(key: key, plaintext: plaintext)
                }
            } catch {
                served.counts.errors["\(error)", default: 0] += 1
                return served
            }
            let end = NIODeadline.now()
            guard window.contains(end) else { continue }
            served.counts.calls += 1
            served.counts.latency.record(UInt64(max(1, (end - start).nanoseconds)))
            served.byHolder[trace.answeredBy ?? "", default: 0] += 1
        }
        return served
    }
}
