import Bytes
package import ClientAPI
import NIOCore
import ProgramSupport

/// The requests for approval that were open before a command which may close some. Approvers would otherwise find
/// them gone, and not know why. It is empty for a caller who may not list them.
package struct OpenRequests {
    private let placement: String
    private let requests: [Claviger_V1_Approval]

    /// `scope` is a placement, or a name in one.
    package init(in scope: String, by client: FailoverClient) async {
        let placement = String(scope.prefix { $0 != "/" })
        let answer = try? await client.listApprovals(placement: placement, timeout: .seconds(1))
        self.placement = placement
        requests = answer?.requests ?? []
    }

    /// Names those that are no longer open.
    package func reportClosed(by client: FailoverClient) async {
        guard !requests.isEmpty, let answer = try? await client.listApprovals(placement: placement) else { return }
        let remaining = answer.requests.map(\.id)
        for request in requests where !remaining.contains(request.id) {
            Console.complain("request \(Hexadecimal.encode(Array(request.id))) is closed: \(request.summary)")
        }
    }
}
