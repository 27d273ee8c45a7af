import Glibc
package import NIOCore
import NIOPosix
import NIOSSL

/// Finds out why a connection failed, from the error and from what this side shows and trusts.
package struct HandshakeDiagnosis: Sendable {
    /// This side's certificate.
    package let own: CertificateTerm
    /// Where the trusted authorities are; empty if they came from no file.
    private let authorityFile: String
    /// When the last of them ends.
    private let authoritiesEnd: Int64

    package init(_ credentials: TLSCredentials) {
        own = credentials.term
        authorityFile = credentials.directory.map { "\($0)/ca.pem" } ?? ""
        authoritiesEnd = credentials.trustRoots.map { Int64($0.notValidAfter) }.max() ?? .max
    }

    /// The cause of an error in a TLS channel, before or after the handshake: in TLS 1.3 a client learns only after its
    /// own end of it that its certificate was refused.
    package func cause(
        of error: any Error, in pipeline: ChannelPipeline, now: Int64 = CertificateTerm.now
    ) -> ConnectionFailure.Cause {
        if let cause = error as? ConnectionFailure.Cause { return cause }
        let handler = try? pipeline.syncOperations.handler(type: NIOSSLHandler.self)
        let codes = TLSErrorCodes(error)
        if codes.all.isEmpty { return closed(at: now) }
        return cause(of: codes, certificate: handler?.peerCertificate, now: now)
    }

    /// The cause of an end without a reason: who shows a certificate out of its term need not look further.
    package func closed(at now: Int64 = CertificateTerm.now) -> ConnectionFailure.Cause {
        own.problem(at: now) ?? .closed
    }

    private func cause(
        of codes: TLSErrorCodes, certificate: NIOSSLCertificate?, now: Int64
    ) -> ConnectionFailure.Cause {
        if let alert = codes.alert {
            if TLSAlert.ofCertificates.contains(alert) {
                return own.problem(at: now) ?? .ownCertificateRefused(own, alert: alert)
            }
            return alert == TLSAlert.noApplicationProtocol ? .otherProtocol : .handshake(code: codes.all[0])
        }
        if codes.isCertificateMissing { return .certificateMissing }
        if codes.isNoTLS { return .notTLS }
        guard codes.isCertificateRefused, let certificate else { return .handshake(code: codes.all[0]) }
        let today = CertificateTerm.day(now)
        let (begin, end) = (Int64(certificate.notValidBefore), Int64(certificate.notValidAfter))
        if now >= end { return .certificateEnded(at: end, today: today) }
        if now < begin { return .certificateNotBegun(at: begin, today: today) }
        if now >= authoritiesEnd { return .authorityEnded(file: authorityFile, at: authoritiesEnd, today: today) }
        return .authorityUnknown(file: authorityFile)
    }
}

extension ConnectionFailure {
    /// Of a caller.
    package init(from caller: SocketAddress?, cause: Cause) {
        self.init(address: Self.address(caller?.ipAddress ?? "unknown", caller?.port ?? 0), cause: cause)
    }
}

extension ConnectionFailure.Cause {
    /// The cause of a connection that was never made, by the type and number of NIO's error.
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
        // Where a name has several addresses, the one that was reached tells most.
        if numbers.contains(ECONNREFUSED) {
            self = .refused
        } else if let number = numbers.first(where: { $0 != ETIMEDOUT }) {
            self = .network(errno: number)
        } else {
            self = .timedOut
        }
    }
}
