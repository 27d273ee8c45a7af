package import AccessOperations
package import HTTPEndpoints
import HTTPFormats
package import HTTPServer
import KeyModel
package import KeyOperations
import NIOCore
import NIOHTTP1
import RequestSigning
package import ServiceCore
package import Serving

/// Serves the AWS KMS API. It authenticates a request, and gives it to the node's `CallRunner`. The body is not parsed
/// before its signature is verified.
package final class AWSEndpoint: HTTPService {
    static let apiName = "aws"

    private let services: AWSServices
    private let runner: CallRunner
    private let failures: FailedAuthentications
    private let authenticator: Authenticator
    private let quorumReads: SharedQuorumReads
    /// By the value of `X-Amz-Target`.
    private let operations: [String: (definition: AWSOperation, served: ServedOperation)]
    private let limit = ConcurrencyLimit(total: 512, reserve: ConcurrencyLimit.Reserve(perOwner: 8, total: 768))
    /// Requests with an unknown access key that wait for a quorum. Their connections cannot be evicted meanwhile.
    private let unknownCallers = ConcurrencyLimit(total: 128, perOwner: 32)

    package init(
        core: NodeCore, keys: KeyServices, credentials: CredentialService, runner: CallRunner,
        failures: FailedAuthentications
    ) {
        self.runner = runner
        self.failures = failures
        services = AWSServices(core: core, keys: keys, credentials: credentials)
        authenticator = Authenticator(core: core, credentials: credentials)
        quorumReads = SharedQuorumReads(core: core)
        let entries = AWSOperation.all.map {
            (AWSOperation.targetPrefix + $0.name, ($0, runner.operation(named: "aws.\($0.name)")))
        }
        operations = Dictionary(uniqueKeysWithValues: entries)
    }

    /// A node that does not serve the placement refuses here, so that it never takes in the plaintext of the body.
    package func screen(_ request: HTTPRequest) -> HTTPScreening {
        guard request.method == .POST, request.path == "/", request.query == nil else {
            return .refuse(AWSError(.unknownOperation, "Every call is POST / without a query.").response())
        }
        do throws(AWSError) {
            let head = try SignedHead(request.headers, now: services.core.wallClock() / 1000)
            _ = try authenticator.placement(of: head)
            return .readBody(findings: head)
        } catch {
            return .refuse(refusal(of: request, with: error))
        }
    }

    package func handle(_ exchange: HTTPExchange) { authenticate(exchange, isConfirmed: false) }

    package func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse? {
        AWSError(rejection).response()
    }

    /// `isConfirmed` says that a quorum was asked after the request came.
    private func authenticate(_ exchange: HTTPExchange, isConfirmed: Bool) {
        do throws(AWSError) {
            guard let head = exchange.request.findings as? SignedHead else {
                throw AWSError(.kmsInternal, "The request was not screened.")
            }
            // The body may have taken long, so the placement is checked again.
            let runtime = try authenticator.placement(of: head)
            let body = [UInt8](buffer: exchange.request.body)
            let bodyHash = CanonicalRequest.hash(body)
            guard let user = try authenticator.user(signing: head, bodyHash: bodyHash, at: runtime) else {
                guard !isConfirmed else { throw Authenticator.unknownCredential }
                return try retryAfterQuorumRead(exchange, of: runtime)
            }
            guard let (operation, served) = operations[head.target] else {
                return exchange.respond(AWSOperation.refusal(ofTarget: head.target).response())
            }
            run(
                AWSRequest(
                    exchange, operation: operation, user: user, runtime: runtime, body: body, bodyHash: bodyHash),
                as: served)
        } catch {
            exchange.respond(refusal(of: exchange.request, with: error))
        }
    }

    /// Another holder may have made the credential a moment ago.
    private func retryAfterQuorumRead(_ exchange: HTTPExchange, of runtime: PlacementRuntime) throws(AWSError) {
        let owner = ConcurrencyLimit.Owner.principal(exchange.request.caller.host)
        guard unknownCallers.begin(for: owner) else {
            throw AWSError(.throttling, "Too many requests with unknown access keys are waiting.")
        }
        Task {
            let isConfirmed = await quorumReads.confirm(runtime)
            unknownCallers.end(for: owner)
            guard isConfirmed else {
                let error = AWSError(.kmsInternal, "This node does not know the access key, and cannot reach a quorum.")
                return exchange.respond(error.response())
            }
            exchange.eventLoop.execute { self.authenticate(exchange, isConfirmed: true) }
        }
    }

    private func refusal(of request: HTTPRequest, with error: AWSError) -> HTTPResponse {
        if error.code != .kmsInternal {
            let id = (request.findings as? SignedHead).flatMap { AccessKeyID($0.authorization.accessKey) }
            failures.note(
                from: request.caller.host, api: Self.apiName,
                cause: error.code.rawValue + (id.map { " for \($0)" } ?? ""))
        }
        return error.response()
    }

    private func run(_ request: AWSRequest, as served: ServedOperation) {
        runner.run(request, as: served, limit: limit, scheduling: request.scheduling) {
            [services] () throws(KMSError) in
            try await request.answer(with: services)
        } completion: { result in
            request.respond(result)
        }
    }
}
