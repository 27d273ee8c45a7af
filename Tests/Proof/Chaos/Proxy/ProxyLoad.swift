package import FederationHarness

extension Load.Kind {
    /// Calls through `claviger proxy`. They are the only calls that this program makes itself.
    package static var proxy: Self { .callers }

    /// The name in scenario files.
    var word: String { self == .proxy ? "proxy" : rawValue }
}

extension Scenario {
    /// Whether nodes need an HTTP port. They get none otherwise, because released programs refuse the field.
    package var needsProxy: Bool { loads.contains { $0.kind == .proxy } }
}

extension Load.API {
    /// The subject of a load's last call, which fails unless each write has taken effect exactly once.
    var census: String { self == .aws ? "ListKeys" : "count versions" }
}

/// The calls of one API through a proxy. No call is repeated.
protocol ProxiedCalls: Sendable {
    func callers(perSecond rate: Double) -> [Callers]
    /// Returns the number of acknowledged writes. Throws unless each has taken effect exactly once.
    func countWrites() async throws -> Int
    func close() async
}

/// One load through one proxy.
struct ProxyLoad: Sendable {
    let load: Load
    let calls: any ProxiedCalls

    /// Calls for so long, and then counts the writes. Returns the calls, numbered from zero.
    func run(for length: Duration, in environment: any LoadEnvironment) async -> [RecordedCall] {
        let history = HistoryRecorder()
        let callers = calls.callers(perSecond: load.rate)
        let runner = LoadRunner(loads: [], callers: callers, environment: environment, recorder: history, seed: 0)
        runner.start()
        try? await Task.sleep(for: length)
        await runner.stop()
        let number = history.begin(
            load: .proxy, client: 0, region: "", subject: load.api.census, request: .list, at: environment.now)
        let outcome = await census()
        history.end(number, outcome: outcome, at: environment.now)
        await calls.close()
        return history.calls
    }

    private func census() async -> RecordedCall.Outcome {
        do {
            return .done(.listed(try await calls.countWrites()))
        } catch {
            return .refused(code: "\(error)")
        }
    }
}
