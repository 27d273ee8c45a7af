import Administration
import ClientAPI
import FoundationEssentials

/// One call that pages can make: a POST of a JSON object to `/api/NAME`.
///
/// The answer has either `result` or `error`, and `notices`. Its status is 200 in both cases, because a node's refusal
/// is an answer that the page shows, whereas a browser logs any other status as a fault.
struct Route: Sendable {
    private struct Answer<Value: Encodable>: Encodable {
        var result: Value?
        var error: Refusal?
        var notices: [String]
    }

    /// An error as pages get it.
    struct Refusal: Encodable {
        let code: String
        let message: String
        let approval: AwaitedApproval?

        init(_ error: any Error) {
            let known = (error as? ClientError)?.explainingAbsence(of: "this function")
            code = known?.code.rawValue ?? "failed"
            message = known?.message ?? "\(error)"
            approval = known?.approval
        }
    }

    let name: String
    let requiresLogin: Bool
    private let fields: [String]
    private let run: @Sendable (RouteCall) async throws -> Data

    /// - Parameter fields: the members that a request may have. Any other is refused.
    init<Value: Encodable & SendableMetatype>(
        _ name: String, fields: [String] = [], requiresLogin: Bool = true,
        _ handle: @escaping @Sendable (RouteCall) async throws -> Value
    ) {
        self.name = name
        self.fields = fields
        self.requiresLogin = requiresLogin
        run = { call in
            let value = try await handle(call)
            return try JSONEncoder().encode(Answer(result: value, notices: Invocation.current.notices))
        }
    }

    /// A route whose answer is a list. It has a notice if policies may hide some of the `entries` from the caller.
    init<Value: Encodable & SendableMetatype>(
        _ name: String, fields: [String], listing entries: String,
        _ handle: @escaping @Sendable (RouteCall) async throws -> Value
    ) {
        self.init(name, fields: fields) { call in
            try await PartialNotice.accompany(about: entries) { try await handle(call) }
        }
    }

    func answer(_ body: [UInt8], token: String, state: ConsoleState) async -> [UInt8] {
        let invocation = Invocation(collectsNotices: true)
        do {
            let call = try RouteCall(body, fields: fields, token: token, state: state)
            return Array(try await Invocation.$current.withValue(invocation) { try await run(call) })
        } catch {
            let answer = Answer<Bool>(error: Refusal(error), notices: invocation.notices)
            return (try? Array(JSONEncoder().encode(answer))) ?? []
        }
    }
}
