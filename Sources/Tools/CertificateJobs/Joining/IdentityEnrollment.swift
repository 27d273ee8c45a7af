package import Addressing
import Administration
package import Enrollment
import Files
package import Identity
package import Logging
import Retrying
import Telemetry
package import Topology

/// Gets and keeps the certificate of a pod or a machine, which proves itself with what its platform has given it.
package struct IdentityEnrollment: Sendable {
    /// What has become of a valid identity.
    package enum Outcome: Sendable {
        case issued
        /// The signer has no better certificate.
        case current
        /// The attempt has failed for this reason, but the present certificate still serves.
        case kept(String)
    }

    private static let backoff = Backoff(first: .milliseconds(500), longest: .seconds(5), jitter: .half)

    private let directory: IdentityDirectory
    private let identity: SPIFFEID
    private let client: SignerClient
    private let authorityFile: String
    private let credential: EnrollmentCredential

    /// Throws for a directory that no attempt could fill.
    package init(
        of identity: SPIFFEID, into directory: IdentityDirectory, signer: HostPort, authorityFile: String,
        credential: EnrollmentCredential
    ) throws {
        try directory.checkMayChange()
        if let present = try? directory.summary().identity, present != identity {
            throw LocatedError(directory.path, "contains the identity \(present), but --name is \(identity)")
        }
        self.directory = directory
        self.identity = identity
        client = SignerClient(signer, for: directory)
        self.authorityFile = authorityFile
        self.credential = credential
    }

    /// Returns when the directory has a valid identity. Only without one does it wait for the signer or the nodes.
    ///
    /// - Parameter onWaiting: hears each new reason for the wait.
    package func run(waiting patience: Duration, onWaiting: (String) -> Void) async throws -> Outcome {
        let deadline = ContinuousClock.now + patience
        var backoff = Self.backoff
        var told = EventThrottle<String>()
        while true {
            do {
                return try await attempt()
            } catch let absence as SignerAbsence where ContinuousClock.now < deadline {
                if told.admits("\(absence)") { onWaiting("\(absence)") }
                try await Task.sleep(for: min(backoff.next(), deadline - ContinuousClock.now))
            }
        }
    }

    /// Asks the signer at each interval until cancelled, and sooner while there is no valid identity.
    package func follow(every interval: Duration, logger: Logger) async {
        var backoff = Self.backoff
        var told = EventThrottle<String>(interval: .seconds(3600))
        var pause = Duration.zero
        while (try? await Task.sleep(for: pause)) != nil {
            do {
                let outcome = try await attempt()
                backoff.reset()
                pause = interval
                if case .issued = outcome { logger.notice("certificate issued", metadata: ["identity": "\(identity)"]) }
                guard case .kept(let reason) = outcome, !Task.isCancelled, told.admits(reason) else { continue }
                logger.warning("the identity cannot be kept up to date", metadata: [LogKey.errorReason: "\(reason)"])
            } catch {
                pause = error is SignerAbsence ? min(backoff.next(), interval) : interval
                guard !Task.isCancelled, told.admits("\(error)") else { continue }
                logger.error("there is no valid identity", metadata: [LogKey.errorReason: "\(error)"])
            }
        }
    }

    /// Throws only if the directory has no valid identity afterwards.
    private func attempt() async throws -> Outcome {
        do {
            switch credential {
            case .token(let file): try SecretFileOption.require(file, of: "--token-file")
            case .machine(_, let keyFile): try SecretFileOption.require(keyFile, of: "--machine-key")
            }
            return try await client.enroll(as: identity, by: credential, trusting: authorityFile) ? .issued : .current
        } catch  where directory.isValid(as: identity) {
            return .kept("\(error)")
        }
    }
}
