import NIOCore
import NIOPosix
import UnaryGRPC

/// Loads one server over its own connections and says what came of it.
struct LoadGenerator: Sendable {
    /// Name of what is measured: `claviger` or `etcd`.
    let subject: String
    let target: UnaryTarget
    /// The process that serves the calls, and all that work for it, if known.
    var server: [Int32] = []
    var servers: [Int32] = []

    func measure(_ workload: any Workload, _ plan: LoadPlan) async throws -> Measurement {
        let (counts, used) = try await run([(workload, plan)])
        return Measurement(subject: subject, workload: workload, plan: plan, counts: counts[0], used: used)
    }

    /// Runs loads side by side, each on connections and threads of its own, for the times of the first plan.
    /// `event` begins after the warm-up, and the loads end with it.
    func run(
        _ loads: [(any Workload, LoadPlan)], during event: (() async throws -> Void)? = nil
    ) async throws -> (counts: [Tally.Counts], used: Usage) {
        let groups = loads.map { MultiThreadedEventLoopGroup(numberOfThreads: $1.threads) }
        var clients: [[UnaryClient]] = []
        for ((_, plan), group) in zip(loads, groups) { clients.append(try await connect(plan, group)) }
        let (start, times) = (NIODeadline.now() + .milliseconds(20), loads[0].1)
        let window = (start + times.warmup)..<(start + times.warmup + times.duration)
        let end = LoadEnd(window.upperBound)
        let running = zip(loads, clients).map { load, clients in
            let byLoop = Dictionary(grouping: zip(0..., clients)) { ObjectIdentifier($1.eventLoop) }.values
            let share = (load.1.rate ?? 0) / Double(byLoop.count)
            return byLoop.map {
                Self.start(
                    $0, load.0, load.1, on: $0[0].1.eventLoop, rate: share, start: start, window: window, end: end)
            }
        }
        let before = try await usage(at: window.lowerBound)
        if let event {
            defer { end.stop() }
            try await event()
        }
        let after = try await usage(at: end.time)
        var counts = loads.map { _ in Tally.Counts() }
        for (index, loops) in running.enumerated() {
            for loop in loops { counts[index].add(try await loop.get()) }
        }
        for client in clients.joined() { await client.close() }
        for group in groups { try await group.shutdownGracefully() }
        return (counts, after - before)
    }

    /// Makes all connections and one call to be sure of each.
    private func connect(_ plan: LoadPlan, _ group: MultiThreadedEventLoopGroup) async throws -> [UnaryClient] {
        var configuration = UnaryClientConfiguration()
        configuration.maximumInFlight = 65_536
        configuration.waitsForReady = true
        configuration.connectTimeout = .seconds(5)
        let clients = try (0..<plan.shape.connections).map { _ in
            try UnaryClient(target: target, configuration: configuration, eventLoop: group.next())
        }
        for client in clients {
            do {
                // A method that no server has: the answer only shows that the connection carries calls.
                _ = try await client.call("/claviger.bench/Hello", ByteBuffer(), deadline: .now() + .seconds(10))
            } catch  where error.code == .deadlineExceeded || error.code == .unavailable {
                throw BenchFailure("\(subject): cannot connect: \(error.message)")
            } catch {}
        }
        return clients
    }

    private static func start(
        _ clients: [(Int, UnaryClient)], _ workload: any Workload, _ plan: LoadPlan, on loop: any EventLoop,
        rate: Double, start: NIODeadline, window: Range<NIODeadline>, end: LoadEnd
    ) -> EventLoopFuture<Tally.Counts> {
        loop.flatScheduleTask(deadline: start) {
            let tally = Tally(window: window)
            let connections = clients.map { index, client in
                LoadConnection(
                    client: client, workload: workload, tally: tally, plan: plan, end: end, index: index)
            }
            if plan.rate == nil {
                for connection in connections { connection.startClosedLoop() }
            } else {
                Pacer(connections: connections, loop: loop, rate: rate, start: start, end: end).run()
            }
            let bound = NIOLoopBound(tally, eventLoop: loop)
            return EventLoopFuture.andAllComplete(connections.map(\.idle), on: loop).map { bound.value.counts }
        }.futureResult
    }

    private func usage(at moment: NIODeadline) async throws -> Usage {
        let wait = moment - .now()
        if wait > .zero { try await Task.sleep(for: .nanoseconds(wait.nanoseconds)) }
        return Usage(
            generator: ProcessTime.own(), server: ProcessTime.used(by: server), servers: ProcessTime.used(by: servers))
    }

    /// CPU seconds.
    struct Usage: Sendable {
        var generator: Double
        var server: Double
        var servers: Double

        static func - (a: Usage, b: Usage) -> Usage {
            Usage(generator: a.generator - b.generator, server: a.server - b.server, servers: a.servers - b.servers)
        }
    }
}
