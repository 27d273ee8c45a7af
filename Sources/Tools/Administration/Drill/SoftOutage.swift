import ClientAPI
import Compliance
import NIOCore
import Synchronization

/// The nodes hand their leaderships over and refuse calls, but continue to replicate.
final class SoftOutage: Outage {
    /// A node ends its isolation by itself so much later than it would be told to.
    private static let grace: Duration = .seconds(15)
    private static let timeout = TimeAmount.seconds(10)

    private let nodes: [String]
    private let length: Duration
    private let control: FailoverClient
    private let log: DrillLog
    /// Nodes that were told to leave service and have not confirmed that they are back.
    private let isolated = Mutex<Set<String>>([])
    /// What the nodes answered that do not let this caller take them out of service.
    private let denials = Mutex<[String: String]>([:])

    init(of nodes: [String], for length: Duration, control: FailoverClient, log: DrillLog) {
        self.nodes = nodes
        self.length = length
        self.control = control
        self.log = log
    }

    var unexported: [DrillRecord.Unexported] { [] }

    func prepare() {}

    func begin() async {
        log.announce("\(nodes.joined(separator: ", ")) leave service")
        let time = UInt32((length + Self.grace) / .seconds(1))
        await withDiscardingTaskGroup { group in
            for node in nodes {
                // Also if the answer is lost: it may have left.
                _ = isolated.withLock { $0.insert(node) }
                group.addTask {
                    do throws(ClientError) {
                        _ = try await self.control.isolateNode(node, seconds: time, timeout: Self.timeout)
                    } catch {
                        self.log.fail("\(node) did not leave service: \(error)")
                        guard error.code == .permissionDenied else { return }
                        _ = self.isolated.withLock { $0.remove(node) }
                        self.denials.withLock { $0[node] = error.message }
                    }
                }
            }
        }
    }

    func hold() async throws {
        let denied = denials.withLock { $0 }
        if denied.count == nodes.count, let node = nodes.first, let cause = denied[node] {
            throw DrillRefusal(description: "the drill is refused by \(node): \(cause)")
        }
        try await Task.sleep(for: length)
    }

    func end() async {
        log.announce("\(nodes.joined(separator: ", ")) come back")
        await restore()
    }

    func endAtLast() async {
        await restore()
        for node in isolated.withLock({ $0.sorted() }) {
            log.fail("\(node) could not be told to return to service, and returns automatically after --hold")
        }
    }

    /// Ends the isolation of nodes, with a few attempts for each.
    private func restore() async {
        await withDiscardingTaskGroup { group in
            for node in isolated.withLock({ $0 }) {
                group.addTask {
                    for attempt in 0..<3 {
                        if attempt > 0 { try? await Task.sleep(for: .milliseconds(500)) }
                        let answer = try? await self.control.isolateNode(node, seconds: 0, timeout: Self.timeout)
                        guard answer == nil else {
                            _ = self.isolated.withLock { $0.remove(node) }
                            return
                        }
                    }
                }
            }
        }
    }
}
