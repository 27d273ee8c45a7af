import ClientAPI
import NIOCore
import Synchronization
import TestSupport

/// Keeps a turnover under way all the time: by asking for one, or by destroying a key. Its keys are of the same
/// tenant as those of the other loads.
final class TurnoverLoad: LoadDriver {
    /// A key, and its name as it has encrypted it.
    private struct Round {
        let key: String
        let ciphertext: [UInt8]
    }

    private let load: Load
    private let context: LoadContext
    private let state = Mutex<(rounds: [Round], problems: [String])>(([], []))
    private let mostWaiting = Mutex(0)

    /// The most replaced epochs that have waited for a holder at one time.
    var waitingEpochs: Int { mostWaiting.withLock { $0 } }

    init(_ load: Load, _ context: LoadContext) {
        self.load = load
        self.context = context
    }

    func run() async {
        guard let region = context.regions(of: load).first else { return }
        do {
            let client = try await context.client(for: load.kind.rawValue, in: region)
            while !context.isStopped {
                let round = try await begin(state.withLock { $0.rounds.count }, client)
                state.withLock { $0.rounds.append(round) }
                // An absent holder keeps old epochs from being wiped, but not the next one from beginning.
                while await context.pause(until: .now + .milliseconds(200)) {
                    let phases = try? await client.epochs(of: load.placement).epochs.map(\.phase)
                    guard let phases, !phases.contains("distributing"), !phases.contains("rewrapping") else { continue }
                    mostWaiting.withLock { $0 = max($0, phases.count - 1) }
                    break
                }
            }
        } catch {
            state.withLock { $0.problems.append("a round of \(load.kind.rawValue) failed: \(error)") }
        }
    }

    private func begin(_ number: Int, _ client: FailoverClient) async throws -> Round {
        let (key, timeout) = (context.names.write(load.placement, context.newWrite()), TimeAmount.seconds(10))
        let token = Array(try await client.createKey(key, timeout: timeout).consistencyToken)
        let answer = try await client.encrypt(key: key, plaintext: Array(key.utf8), token: token, timeout: timeout)
        let round = Round(key: key, ciphertext: Array(answer.ciphertext))
        guard load.kind == .destruction else {
            _ = try await client.requestTurnover(of: load.placement, tenantKeys: number.isMultiple(of: 2))
            return round
        }
        for method in [LifecycleMethod.scheduleDestruction, .destroyKey] {
            _ = try await client.changeState(method, of: key, evenIfUsed: true, timeout: timeout)
        }
        return round
    }

    /// Once all nodes are back: how many epochs have followed the first, and what is wrong with the rounds' keys.
    func inspect() async -> (turnovers: Int, problems: [String]) {
        var (rounds, problems) = state.withLock { $0 }
        var turnovers = 0
        for region in context.regions(of: load) {
            do {
                let client = try await context.client(for: "finalRead", in: region)
                try await eventually("the turnover is complete", within: .seconds(30)) {
                    let status = try await client.epochs(of: load.placement)
                    turnovers = Int(status.epochs.first?.number ?? 1) - 1
                    return status.complete
                }
                for round in rounds { try await check(round, client) }
            } catch {
                problems.append("in \(region): \(error)")
            }
        }
        return (turnovers, problems)
    }

    private func check(_ round: Round, _ client: FailoverClient) async throws {
        let plaintext: [UInt8]?
        do throws(ClientError) {
            plaintext = Array(try await client.decrypt(ciphertext: round.ciphertext).plaintext)
        } catch {
            guard error.code == .invalidKeyState else { throw TestFailure(round.key, "\(error)") }
            plaintext = nil
        }
        guard load.kind == .destruction else {
            if plaintext != Array(round.key.utf8) { throw TestFailure(round.key, "does not decrypt") }
            return
        }
        guard plaintext == nil else { throw TestFailure(round.key, "decrypts after its destruction") }
        let receipt = try await client.receipt(for: round.key, version: nil)
        let confirmed = Set(receipt.holders.filter { $0.confirmed > 0 }.map(\.node))
        guard receipt.goneFromStoresSince > 0, confirmed.isSuperset(of: context.environment.nodes(of: load.placement))
        else { throw TestFailure(round.key, "its receipt is confirmed by \(confirmed.sorted()) only") }
    }
}
