import Administration
import ClientAPI
import NIOCore
import Verification

/// Milliseconds since 1970, without the steps that the wall clock may make.
enum MapClock {
    private static let start = (wall: Diagnosis.now, steady: ContinuousClock.now)

    static var now: Int64 { start.wall + Int64((ContinuousClock.now - start.steady) / .milliseconds(1)) }
}

/// Asks every node twice a second while somebody looks at the map. Each node is asked on its own, so a silent one
/// delays no other. Nodes write no audit records for these calls.
actor MapWatch {
    struct Frame: Sendable {
        let revision: Int
        let picture: MapPicture
        let timeline: Timeline
    }

    private enum Question: Hashable {
        case description
        case status(String)
        case inventory(String)
    }

    private static let interval = Duration.milliseconds(500)
    /// How long a frame waits for answers. Later ones appear in the next frame.
    private static let grace = Duration.milliseconds(150)
    /// A node that takes longer counts as silent.
    private static let patience = TimeAmount.seconds(1)
    /// The watch goes on for so long after the last request, so that a visit to another page leaves no gap.
    private static let afterLastRequest = Duration.seconds(300)

    private let settings: ConsoleSettings
    private var model = MapModel(jurisdictions: [])
    private var timeline = Timeline()
    private var latest: Frame?
    private var revision = 0
    private var open: Set<Question> = []
    private var waiting: [CheckedContinuation<Frame?, Never>] = []
    private var lastRequest = ContinuousClock.now
    private var task: Task<Void, Never>?

    init(_ settings: ConsoleSettings) { self.settings = settings }

    /// Waits for a frame that the caller does not have yet. Nil if the console stops.
    func frame(after known: Int?) async -> Frame? {
        lastRequest = .now
        if task == nil { task = Task { await watch() } }
        if let latest, latest.revision != known { return latest }
        return await withCheckedContinuation { waiting.append($0) }
    }

    func shutdown() async {
        task?.cancel()
        await task?.value
    }

    private func watch() async {
        model = MapModel(jurisdictions: settings.jurisdictions)
        timeline = Timeline()
        // The first frame waits for everything, so that the page does not begin with a map of unknowns.
        for _ in 0..<2 { await askAll(waiting: .seconds(2)) }
        var due = ContinuousClock.now
        while !Task.isCancelled, .now < lastRequest + Self.afterLastRequest {
            publish()
            due = max(due + Self.interval, .now)
            try? await Task.sleep(until: due, clock: .continuous)
            await askAll(waiting: Self.grace)
        }
        latest = nil
        task = nil
        for waiter in exchange(&waiting, with: []) { waiter.resume(returning: nil) }
    }

    private func publish() {
        let picture = model.picture(at: MapClock.now)
        timeline.observe(picture)
        revision += 1
        latest = Frame(revision: revision, picture: picture, timeline: timeline)
        for waiter in exchange(&waiting, with: []) { waiter.resume(returning: latest) }
    }

    private func askAll(waiting time: Duration) async {
        let questions = model.nodesToAsk(at: MapClock.now).flatMap { [Question.status($0), .inventory($0)] }
        for question in [.description] + questions where open.insert(question).inserted {
            Task { await ask(question) }
        }
        let deadline = ContinuousClock.now + time
        while !open.isEmpty, !Task.isCancelled, .now < deadline { try? await Task.sleep(for: .milliseconds(25)) }
    }

    private func ask(_ question: Question) async {
        defer { open.remove(question) }
        let client = settings.client
        do throws(ClientError) {
            switch question {
            case .description:
                let description = try await client.describeFederation(timeout: Self.patience)
                model.record(description, at: MapClock.now)
            case .status(let node):
                let status = try await client.probeStatus(node: node, timeout: Self.patience)
                model.record(status, of: node, at: MapClock.now)
            case .inventory(let node):
                let inventory = try await client.inventory(node: node, timeout: Self.patience)
                model.record(inventory, of: node, at: MapClock.now)
            }
        } catch {
            if case .status(let node) = question { model.record(error, of: node, at: MapClock.now) }
            if question == .description { model.recordMissingDescription(error, at: MapClock.now) }
        }
    }
}
