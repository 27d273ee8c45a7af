import Synchronization

/// The budgets of one server.
struct BodyBudgets: Sendable {
    let known: BodyBudget
    let strangers: BodyBudget

    init(_ configuration: HTTPServerConfiguration) {
        known = BodyBudget(bytes: configuration.largeBodyBudget)
        strangers = BodyBudget(bytes: configuration.strangersBodyBudget)
    }
}

/// The memory that large bodies share. Claims are granted whole and in order, so bodies never wait
/// for each other in a circle. All methods may be called from any thread.
final class BodyBudget: Sendable {
    /// A claim, granted or still waiting. It ends with the last reference to it.
    final class Share: Sendable {
        private let budget: BodyBudget
        private let number: UInt64

        fileprivate init(budget: BodyBudget, number: UInt64) {
            self.budget = budget
            self.number = number
        }

        deinit { budget.release(number) }

        var isGranted: Bool { budget.state.withLock { $0.granted[number] != nil } }
    }

    private struct Claim {
        let number: UInt64
        let bytes: Int
        let onGrant: @Sendable () -> Void
    }

    private struct State {
        var freeBytes: Int
        var lastNumber: UInt64 = 0
        var granted: [UInt64: Int] = [:]
        var waiting: [Claim] = []

        /// Grants the oldest claims that fit, and returns them.
        mutating func grant() -> [Claim] {
            var claims: [Claim] = []
            while let claim = waiting.first, claim.bytes <= freeBytes {
                freeBytes -= claim.bytes
                granted[claim.number] = claim.bytes
                claims.append(waiting.removeFirst())
            }
            return claims
        }
    }

    private let state: Mutex<State>

    init(bytes: Int) { state = Mutex(State(freeBytes: bytes)) }

    /// - Parameter onGrant: runs on any thread when the claim is granted, unless that happens at once.
    func claim(bytes: Int, onGrant: @escaping @Sendable () -> Void) -> Share {
        let number = state.withLock { state in
            state.lastNumber += 1
            state.waiting.append(Claim(number: state.lastNumber, bytes: bytes, onGrant: onGrant))
            _ = state.grant()
            return state.lastNumber
        }
        return Share(budget: self, number: number)
    }

    private func release(_ number: UInt64) {
        let claims = state.withLock { state in
            state.waiting.removeAll { $0.number == number }
            state.freeBytes += state.granted.removeValue(forKey: number) ?? 0
            return state.grant()
        }
        for claim in claims { claim.onGrant() }
    }
}
