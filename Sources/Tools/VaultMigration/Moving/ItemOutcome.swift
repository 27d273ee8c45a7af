import ClientAPI

/// What has happened to one key or secret.
struct ItemOutcome: Sendable {
    private static let attemptsWithoutProgress = 8

    /// Whether the item was created or changed in Claviger, or would be.
    var hasMoved = false
    /// The versions that were added with their material or value.
    var versions = 0
    var problems: [Problem] = []
    /// The item's generation in Claviger as the attempt has last seen it; zero if it is absent.
    var generation: UInt64 = 0
}

extension ItemOutcome {
    /// Repeats the attempt, which reads both sides, plans and writes, until its plan was not outdated. Every write is
    /// conditional, so an attempt can only lose to another writer, and never mixes two histories.
    ///
    /// Throws only what ends the run.
    init(moving name: String, by mover: any ItemMover) async throws {
        self.init()
        var stalls = 0
        while stalls < Self.attemptsWithoutProgress {
            let earlier = generation
            problems = []
            do {
                try await mover.move(name, outcome: &self)
                return
            } catch {
                guard Self.asksForNewPlan(error) else {
                    problems.append(try Problem(from: error))
                    return
                }
            }
            // A second run that wins every race has advanced the generation, and that is progress too.
            if generation == earlier { stalls += 1 }
            try await Task.sleep(for: .milliseconds(Int.random(in: 10...40) << stalls))
        }
        problems = [Problem(.keepsChanging, "it has changed each time that it was read")]
    }

    private static func asksForNewPlan(_ error: any Error) -> Bool {
        guard let error = error as? ClientError else { return error is OutdatedPlan }
        return [.generationConflict, .alreadyExists, .outcomeUnknown].contains(error.code)
    }
}

extension Problem {
    /// The finding for an error that concerns one item or mount. Any other error is thrown again.
    init(from error: any Error) throws {
        switch error {
        case let problem as Problem: self = problem
        case SourceError.denied(let path, let capability):
            self.init(.denied, "the token lacks `\(capability)` on \(path)")
        case SourceError.tooLarge: self.init(.unreadable, "the source's answer is too large")
        case SourceError.unusable(let detail), SourceError.unsupportedPath(let detail): self.init(.unreadable, detail)
        case let refusal as ClientError where refusal.code == .approvalRequired:
            self.init(.approvalRequired, refusal.message)
        case let refusal as ClientError where Self.refusals.contains(refusal.code):
            self.init(.refused, refusal.description)
        default: throw error
        }
    }

    private static let refusals: [ClientError.Code] = [
        .invalidRequest, .permissionDenied, .invalidKeyState, .keyNotFound, .alreadyExists, .quotaExceeded,
        .ciphertextRejected,
    ]
}
