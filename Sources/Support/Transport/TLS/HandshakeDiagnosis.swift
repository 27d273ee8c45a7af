import Files
import Glibc
package import NIOCore
import NIOPosix
import NIOSSL

/// Finds out why a connection failed, from the error and from this side's certificate and trusted authorities.
package struct HandshakeDiagnosis: Sendable {
    /// This side's certificate.
    package let own: CertificateTerm
    /// The file of the trusted authorities. Empty if they were not read from a file.
    private let authorityFile: String
    /// When the last trusted authority expires.
    private let authoritiesEnd: Int64

    package init(_ credentials: TLSCredentials) {
        own = credentials.term
        authorityFile = credentials.trustSource ?? credentials.folder?.authorityPath ?? ""
        authoritiesEnd = credentials.trustRoots.map { Int64($0.notValidAfter) }.max() ?? .max
    }

    /// Returns the cause of an error in a TLS channel. The error may follow the handshake, because a TLS 1.3 client
    /// learns only after its part of the handshake that its certificate was refused.
    package func cause(
        of error: any Error, in pipeline: ChannelPipeline, now: Int64 = CertificateTerm.now
    ) -> ConnectionFailure.Cause {
        if let cause = error as? ConnectionFailure.Cause { return cause }
        if (error as? NIOSSLExtraError) == .failedToValidateHostname {
            return .notAdmitted(reason: "its certificate does not name this host")
        }
        let handler = try? pipeline.syncOperations.handler(type: NIOSSLHandler.self)
        let codes = TLSErrorCodes(error)
        if codes.all.isEmpty { return closed(at: now) }
        return cause(of: codes, certificate: handler?.peerCertificate, now: now)
    }

    /// Returns the cause of a close without a reason. If this side's certificate is not valid now, that is the cause.
    package func closed(at now: Int64 = CertificateTerm.now) -> ConnectionFailure.Cause {
        own.problem(at: now) ?? .closed
    }

    private func cause(
        of codes: TLSErrorCodes, certificate: NIOSSLCertificate?, now: Int64
    ) -> ConnectionFailure.Cause {
        if let alert = codes.alert {
            if TLSAlert.certificateRefusals.contains(alert) {
                return own.problem(at: now) ?? .ownCertificateRefused(own, alert: alert)
            }
            return alert == TLSAlert.noApplicationProtocol ? .otherProtocol : .handshake(code: codes.all[0])
        }
        if codes.isCertificateMissing { return .certificateMissing }
        if codes.isNotTLS { return .notTLS }
        guard codes.isCertificateRefused, let certificate else { return .handshake(code: codes.all[0]) }
        let today = CertificateTerm.startOfDay(now)
        let begin = Int64(certificate.notValidBefore)
        let end = Int64(certificate.notValidAfter)
        if now >= end { return .certificateEnded(at: end, today: today) }
        if now < begin { return .certificateNotBegun(at: begin, today: today) }
        if now >= authoritiesEnd { return .authorityEnded(file: authorityFile, at: authoritiesEnd, today: today) }
        return .authorityUnknown(file: authorityFile)
    }
}

extension ConnectionFailure {
    /// Describes the failure of an accepted connection.
    package init(from caller: SocketAddress?, cause: Cause) {
        self.init(address: Self.address(caller?.ipAddress ?? "unknown", caller?.port ?? 0), cause: cause)
    }
}

extension ConnectionFailure.Cause {
    /// Derives the cause of a failed connect from the type and the error number of NIO's error.
    package init(connecting error: any Error) {
        var errors = [error]
        if let all = error as? NIOConnectionError {
            errors = all.connectionErrors.map(\.error)
            if errors.isEmpty, all.dnsAError != nil || all.dnsAAAAError != nil {
                self = .hostUnknown
                return
            }
        }
        let numbers = errors.compactMap { ($0 as? IOError)?.errnoCode }
        // If a host name has several addresses, the error of an address that was reached is the most useful.
        if numbers.contains(ECONNREFUSED) {
            self = .refused
        } else if let number = numbers.first(where: { $0 != ETIMEDOUT }) {
            self = .network(errno: number)
        } else {
            self = .timedOut
        }
    }
}
