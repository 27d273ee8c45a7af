import Authority
import ClientAPI
import Enrollment
import Files
import FoundationEssentials
import Identity
import Logging
import NIOCore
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
    private let settings: SignerSettings
    private let enroller: Enroller?
    private let logger: Logger
    private let told = Mutex(EventThrottle<String>())

    init(served: ServedAuthority, settings: SignerSettings, enroller: Enroller?, logger: Logger) {
        self.served = served
        self.settings = settings
        self.enroller = enroller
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
            throw GRPCStatus(.internal, "the signer cannot use its authority or its state; see its log for the reason")
        }
    }

    /// Anybody can be refused at any rate, so each reason is told once a minute.
    func logRefusal(_ reason: String, from address: String) {
        guard told.withLock({ $0.admits(reason) }) else { return }
        logger.notice("caller refused", metadata: [LogKey.address: "\(address)", LogKey.errorReason: "\(reason)"])
    }

    private func answer(_ call: UnaryCall) async throws -> Claviger_V1_SignerResponse {
        let state = try await onThread { [served] in try served.latest() }
        let identity: SPIFFEID?
        var issued: Certificate?
        switch SignerMethod.allCases[call.methodIndex] {
        case .join:
            let leaf = try await join(call, at: state.authority)
            log("certificate issued for a token", leaf, to: call)
            identity = CertificateSummary(leaf).identity
            issued = leaf
        case .renew:
            let leaf = try await renew(Self.certificate(of: call), state)
            log("certificate renewed", leaf, to: call)
            identity = CertificateSummary(leaf).identity
            issued = leaf
        case .enroll:
            let outcome = try await enroll(call, state)
            if let leaf = outcome.certificate { log("certificate enrolled", leaf, to: call, caller: outcome.caller) }
            identity = outcome.identity
            issued = outcome.certificate
        case .getAuthorities:
            identity = CertificateSummary(try Self.certificate(of: call)).identity
        }
        guard let identity else { throw GRPCStatus(.unauthenticated, "a SPIFFE ID is required") }
        var answer = Claviger_V1_SignerResponse()
        answer.authorities = try state.authority.bundle(for: identity).pem()
        if let issued { answer.certificate = try CertificateFile.pem([issued]) }
        return answer
    }

    private func log(
        _ event: Logger.Message, _ leaf: Certificate, to call: UnaryCall, caller: SignerCallers.Caller? = nil
    ) {
        let summary = CertificateSummary(leaf)
        var metadata: Logger.Metadata = [
            "identity": "\(summary.identity?.uri ?? "")", "fingerprint": "\(summary.key)",
            LogKey.address: "\(call.peer.source)", "ends": "\(summary.notAfter.timestampText)",
        ]
        if let caller { metadata["caller"] = "\(caller)" }
        logger.notice(event, metadata: metadata)
    }

    private static func request<Request: SwiftProtobuf.Message>(of call: UnaryCall) throws(GRPCStatus) -> Request {
        guard let request = try? Request(serializedBytes: Array(call.message.readableBytesView)) else {
            throw GRPCStatus(.invalidArgument, "the request cannot be decoded")
        }
        return request
    }

    private func enroll(_ call: UnaryCall, _ state: ServedAuthority.State) async throws -> Enroller.Outcome {
        guard let enroller else {
            throw GRPCStatus(.failedPrecondition, "the signer runs without --callers, so it enrolls nobody")
        }
        return try await enroller.enroll(Self.request(of: call), at: state)
    }

    private static func certificate(of call: UnaryCall) throws(GRPCStatus) -> Certificate {
        guard let leaf = try? Certificate(derEncoded: call.peer.certificate) else {
            throw GRPCStatus(.unauthenticated, "a client certificate is required")
        }
        return leaf
    }

    private func join(_ call: UnaryCall, at authority: CertificateAuthority) async throws -> Certificate {
        let request: Claviger_V1_JoinRequest = try Self.request(of: call)
        do {
            return try await onThread { [self] in
                try JoinTokenStore(authority: settings.stateDirectory).redeem(
                    Array(request.secret), request: request.certificateRequest, at: authority, days: settings.days,
                    willIssue: pin)
            }
        } catch let failure as JoinTokenStore.Failure {
            let option = settings.stateDirectory == settings.authority ? "" : " --state"
            let advice = "create a new token with 'claviger node add\(option)'"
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

    /// An operator has made the token for this node, so its key replaces a pinned one.
    private func pin(_ joined: CertificateSummary) throws(LocatedError) {
        guard let node = joined.identity?.nodeName else { return }
        do {
            try NodePinStore(state: settings.stateDirectory).assign(node, to: joined.key)
        } catch {
            // A signer that enrolls nobody reads no pin, and may have the right to write only its tokens.
            guard enroller == nil else { throw error }
            logger.warning("the node's key is not pinned", metadata: [LogKey.errorReason: "\(error)"])
        }
    }

    private func renew(_ former: Certificate, _ state: ServedAuthority.State) async throws -> Certificate {
        let renewed: Certificate
        do throws(LocatedError) {
            renewed = try state.authority.renew(former, longest: settings.days)
        } catch {
            throw GRPCStatus(.permissionDenied, "\(error)")
        }
        guard !settings.nodes.isEmpty else {
            throw GRPCStatus(
                .failedPrecondition, "the signer runs without --endpoint, so it cannot get the revocation list")
        }
        let report = try await FederationProbe.using(settings.nodes, as: state) { await $0.report() }
        if let refusal = RenewalCheck(former: former, authority: state.authority).refusal(given: report) {
            throw refusal
        }
        return renewed
    }
}
