import ClientAPI
import NIOCore
import ProgramSupport

/// A backup or a restore is in one node's memory. Its calls wait for that node, also while it is down.
enum SessionWatch {
    /// Tells the operator once if the node does not answer. Cancel the task when the call has ended.
    static func start(of node: String?, _ client: FailoverClient, timeout: TimeAmount) -> Task<Void, Never>? {
        guard let node else { return nil }
        return Task {
            while (try? await Task.sleep(for: .seconds(5))) != nil {
                guard await isUnreachable(node, client) else { continue }
                let seconds = timeout.nanoseconds / 1_000_000_000
                return Console.complain(
                    "warning: node \(node) does not answer; the call times out after \(seconds) s. You can interrupt "
                        + "this command and retry it at another holder")
            }
        }
    }

    private static func isUnreachable(_ node: String, _ client: FailoverClient) async -> Bool {
        do {
            _ = try await client.nodeStatus(node: node, timeout: .seconds(3))
            return false
        } catch {
            return error.code == .unreachable
        }
    }
}
