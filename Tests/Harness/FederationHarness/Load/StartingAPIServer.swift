import FoundationEssentials
import KubernetesKMS
import NIOCore

/// An API server that starts: before it serves anything it has all its seeds opened, 8 at a time. Confined to the event
/// loop of its connection, because it runs on the machine that it measures: what it takes, those who answer lack.
final class StartingAPIServer {
    private static let callsAtATime = 8

    private let socket: KMSSocket
    private let seeds: [StormSeeds.Seed]
    private let completion: (RunRecord.Storm) -> Void
    /// Its calls are this and their number in the plugin's log.
    private let name = UUID().uuidString
    private let begin = NIODeadline.now()
    private var asked = 0
    private var outcome = RunRecord.Storm(took: 0, longestCall: 0, calls: 0, errors: 0)

    private init(
        _ seeds: [StormSeeds.Seed], over socket: KMSSocket, completion: @escaping (RunRecord.Storm) -> Void
    ) {
        self.seeds = seeds
        self.socket = socket
        self.completion = completion
    }

    /// One call for each seed, none repeated; at least one seed. A wrong plaintext counts as an error.
    static func openAll(_ seeds: [StormSeeds.Seed], over socket: KMSSocket) async -> RunRecord.Storm {
        await withCheckedContinuation { continuation in
            socket.eventLoop.execute {
                let server = StartingAPIServer(seeds, over: socket) { continuation.resume(returning: $0) }
                for _ in 0..<min(callsAtATime, seeds.count) { server.askNext() }
            }
        }
    }

    private func askNext() {
        guard asked < seeds.count else { return }
        let seed = seeds[asked]
        asked += 1
        let start = NIODeadline.now()
        let bound = NIOLoopBound(self, eventLoop: socket.eventLoop)
        socket.decrypt(seed.sealed, uid: "\(name).\(asked)") { opened in
            bound.value.ended(after: NIODeadline.now() - start, isRight: (try? opened.get()) == seed.plaintext)
        }
    }

    private func ended(after time: TimeAmount, isRight: Bool) {
        outcome.calls += 1
        outcome.errors += isRight ? 0 : 1
        outcome.longestCall = max(outcome.longestCall, time.nanoseconds)
        if outcome.calls == seeds.count {
            outcome.took = (NIODeadline.now() - begin).nanoseconds
            completion(outcome)
        } else if isRight {
            askNext()
        } else {
            // Not at once: calls that fail before they are sent would end on one stack, each above the last.
            let bound = NIOLoopBound(self, eventLoop: socket.eventLoop)
            socket.eventLoop.execute { bound.value.askNext() }
        }
    }
}
