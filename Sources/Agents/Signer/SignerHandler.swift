import Authority
import ClientAPI
import Enrollment
import Files
import FoundationEssentials
import Identity
import Logging
import NIOCore
import NIOPosix
import SwiftASN1
import SwiftProtobuf
import Synchronization
import Telemetry
import Topology
import UnaryGRPC
import X509

/// Answers the calls of a signer, and logs every certificate that leaves it.
final class SignerHandler: AsyncUnaryService {
    let methods = SignerMethod.allCases.map(\.path)
    private let served: ServedAuthority
    private let nodes: [ClientEndpoint]
    private let days: Int
    private let logger: Logger
    private let told = Mutex(EventThrottle<String>())

    init(served: ServedAuthority, nodes: [ClientEndpoint], days: Int, logger: Logger) {
        self.served = served
        self.nodes = nodes
        self.days = days
        self.logger = logger
    }

    func handle(_ call: UnaryCall) async throws -> ByteBuffer {
        do {
            return ByteBuffer(bytes: try await answer(call).serializedBytes() as [UInt8])
        } catch let status as GRPCStatus {
            logRefusal(status.message, from: call.peer.source)
            throw status
        } catch {
            logRefusal("\(error)", from: call.peer.source)
            throw GRPCStatus(.internal, "the signer cannot use its authority; see its log for the reason")
        }
    }

    /// Anybody can be refused at any rate, so each reason is told once a minute.
    func logRefusal(_ reason: String, from address: String) {
        guard told.withLock({ $0.admits(reason) }) else { return }
        logger.notice("caller refused", metadata: [LogKey.address: "\(address)", LogKey.errorReason: "\(reason)"])
    }

    private func answer(_ call: UnaryCall) async throws -> Claviger_V1_SignerResponse {
        let state = try await NIOThreadPool.singleton.runIfActive { [served] in try served.reload() }
        let method = SignerMethod.allCases[call.methodIndex]
        let leaf =
            switch method {
            case .join: try await join(call, at: state.authority)
            case .renew: try await renew(Self.certificate(of: call), state)
            case .getAuthorities: try Self.certificate(of: call)
            }
        let summary = CertificateSummary(leaf)
        guard let identity = summary.identity else { throw GRPCStatus(.unauthenticated, "a SPIFFE ID is required") }
        var answer = Claviger_V1_SignerResponse()
        answer.authorities = try state.authority.bundle(for: identity).pem()
        guard method != .getAuthorities else { return answer }
        answer.certificate = try CertificateFile.pem([leaf])
        logger.notice(
            method == .join ? "certificate issued for a token" : "certificate renewed",
            metadata: [
                "identity": "\(identity)", "fingerprint": "\(summary.key)", LogKey.address: "\(call.peer.source)",
                "ends": "\(summary.notAfter.timestampText)",
            ])
        return answer
    }

    private static func certificate(of call: UnaryCall) throws(GRPCStatus) -> Certificate {
        guard let leaf = try? Certificate(derEncoded: call.peer.certificate) else {
            throw GRPCStatus(.unauthenticated, "a client certificate is required")
        }
        return leaf
    }

    private func join(_ call: UnaryCall, at authority: CertificateAuthority) async throws -> Certificate {
        guard let request = try? Claviger_V1_JoinRequest(serializedBytes: Array(call.message.readableBytesView)) else {
            throw GRPCStatus(.invalidArgument, "the request cannot be decoded")
        }
        do {
            return try await NIOThreadPool.singleton.runIfActive { [served, days] in
                try JoinTokenStore(authority: served.directory).redeem(
                    Array(request.secret), request: request.certificateRequest, at: authority, days: days)
            }
        } catch let failure as JoinTokenStore.Failure {
            let advice = "create a new token with 'claviger node add'"
            switch failure {
            case .unknown: throw GRPCStatus(.unauthenticated, "the token is unknown; \(advice)")
            case .expired: throw GRPCStatus(.unauthenticated, "the token has expired after one hour; \(advice)")
            case .used:
                throw GRPCStatus(
                    .alreadyExists, "the token was already used for another key, which the signer's log names")
            case .request(let error): throw GRPCStatus(.invalidArgument, "\(error)")
            case .signer(let error): throw error
            }
        }
    }

    private func renew(_ former: Certificate, _ state: ServedAuthority.State) async throws -> Certificate {
        let renewed: Certificate
        do throws(LocatedError) {
            renewed = try state.authority.renew(former, longest: days)
        } catch {
            throw GRPCStatus(.permissionDenied, "\(error)")
        }
        guard !nodes.isEmpty else {
            throw GRPCStatus(
                .failedPrecondition, "the signer runs without --endpoint, so it cannot get the revocation list")
        }
        var configuration = ClientConfiguration(endpoints: nodes, credentials: state.credentials)
        configuration.trustDomain = state.authority.trustDomain
        let client = try await FailoverClient(configuration, defaultTimeout: .seconds(3))
        let refusal = await RenewalCheck(former: former, authority: state.authority, client: client).refusal()
        await client.close()
        if let refusal { throw refusal }
        return renewed
    }
}
