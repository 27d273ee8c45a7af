import NIOCore
import NIOPosix
import Synchronization

/// Loads one server over its own connections and says what came of it.
struct LoadGenerator: Sendable {
    /// Name of what is measured, such as `claviger`, `claviger-aws`, `etcd` or `openbao`.
    let subject: String
    let target: LoadTarget
    /// The process that serves the calls, and all that work for it, if known.
    var server: [Int32] = []
    var servers: [Int32] = []

    /// Numbers the connections of the whole run. A request number that came twice would repeat an idempotency key, and
    /// the node would answer from its record instead of writing.
    private static let connectionCount = Atomic(0)

    func measure(_ workload: any Workload, _ plan: LoadPlan) async throws -> Measurement {
        let (counts, used) = try await run([(workload, plan)])
        let result = Measurement(subject: subject, workload: workload, plan: plan, counts: counts[0], used: used)
        Progress.tell(result.row.joined(separator: "  "))
        return result
    }

    /// Runs loads side by side, each on connections and threads of its own, for the times of the first plan.
    /// `event` begins after the warm-up, and the loads end with it.
    func run(
        _ loads: [(any Workload, LoadPlan)], during event: (() async throws -> Void)? = nil
    ) async throws -> (counts: [Tally.Counts], used: Usage) {
        let groups = loads.map { MultiThreadedEventLoopGroup(numberOfThreads: $1.threads) }
        var clients: [[any LoadClient]] = []
        for ((_, plan), group) in zip(loads, groups) { clients.append(try await connect(plan, group)) }
        let (start, times) = (NIODeadline.now() + .milliseconds(20), loads[0].1)
        let window = (start + times.warmup)..<(start + times.warmup + times.duration)
        let end = LoadEnd(window.upperBound)
        let running = zip(loads, clients).map { load, clients in
            let byLoop = Dictionary(grouping: clients) { ObjectIdentifier($0.eventLoop) }.values
            let share = (load.1.rate ?? 0) / Double(byLoop.count)
            return byLoop.map {
                Self.start(
                    $0, load.0, load.1, on: $0[0].eventLoop, rate: share, start: start, window: window, end: end)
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

    private func connect(_ plan: LoadPlan, _ group: MultiThreadedEventLoopGroup) async throws -> [any LoadClient] {
        var clients: [any LoadClient] = []
        do {
            for _ in 0..<plan.shape.connections { clients.append(try await target.connect(on: group.next())) }
        } catch {
            throw BenchFailure("\(subject): cannot connect: \(error)")
        }
        return clients
    }

    private static func start(
        _ clients: [any LoadClient], _ workload: any Workload, _ plan: LoadPlan, on loop: any EventLoop,
        rate: Double, start: NIODeadline, window: Range<NIODeadline>, end: LoadEnd
    ) -> EventLoopFuture<Tally.Counts> {
        loop.flatScheduleTask(deadline: start) {
            let tally = Tally(window: window)
            let connections = clients.map { client in
                LoadConnection(
                    client: client, workload: workload, tally: tally, plan: plan, end: end,
                    index: connectionCount.add(1, ordering: .relaxed).oldValue)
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
