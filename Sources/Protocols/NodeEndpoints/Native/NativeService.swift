import ClientAPI
package import KeyModel
package import NIOCore
import ServiceCore
package import Serving
package import UnaryGRPC

/// The methods of one gRPC service. A handler only decodes, calls a service and encodes.
package protocol NativeHandler: Sendable {
    /// Full paths. The last part of a path names the operation in metrics and records.
    var methods: [String] { get }

    /// The limit that all calls of the handler share. It is asked for once.
    func makeLimit() -> ConcurrencyLimit
    /// The states of the node in which the method is served although others are refused.
    func exemptions(of method: String) -> ServedOperation.Exemptions
    /// Runs on the call's event loop.
    func scheduling(of call: UnaryCall) -> CallScheduling
    func answer(_ call: UnaryCall) async throws(KMSError) -> ByteBuffer
}

extension NativeHandler {
    package func makeLimit() -> ConcurrencyLimit { ConcurrencyLimit(total: 256) }
    package func exemptions(of method: String) -> ServedOperation.Exemptions { [] }
    package func scheduling(of call: UnaryCall) -> CallScheduling { .immediate() }
}

/// Gives the calls of a handler to the node's `CallRunner`.
package struct NativeService: UnaryService {
    private let handler: any NativeHandler
    private let runner: CallRunner
    private let limit: ConcurrencyLimit
    /// In the order of `methods`.
    private let operations: [ServedOperation]

    package init(_ handler: any NativeHandler, runner: CallRunner) {
        self.handler = handler
        self.runner = runner
        limit = handler.makeLimit()
        operations = handler.methods.map {
            runner.operation(named: methodName(inPath: $0), exemptFrom: handler.exemptions(of: $0))
        }
    }

    package var methods: [String] { handler.methods }

    package func handle(_ call: UnaryCall) {
        let trail = CallTrail()
        runner.run(
            call, as: operations[call.methodIndex], limit: limit, scheduling: handler.scheduling(of: call), trail: trail
        ) { [handler] () throws(KMSError) in
            try call.requireMethodOpenToCaller()
            return try await handler.answer(call)
        } completion: { result in
            let mark = trail.unconfirmed.map { UnconfirmedMark($0) }
            switch result {
            case .success(let reply): call.respond(mark?.added(to: reply) ?? reply)
            case .failure(let failure): call.fail(mark?.added(to: failure.grpcStatus) ?? failure.grpcStatus)
            }
        }
    }
}

extension UnconfirmedMark {
    fileprivate init(_ replica: CallTrail.Replica) {
        switch replica {
        case .placement(let name): self.init(placement: name.rawValue)
        case .directory: self.init(placement: nil)
        }
    }
}

func methodName(inPath path: String) -> String { String(path.split(separator: "/").last ?? "") }
