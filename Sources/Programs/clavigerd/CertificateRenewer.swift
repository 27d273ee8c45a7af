import Addressing
import ArgumentParser
import Enrollment
import Logging
import ProgramSupport
import Synchronization
import Telemetry
import Topology

/// Where and how often a node asks for its certificate.
struct SignerOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The signer that renews this node's certificate and provides the trusted authorities. --identity must be "
                + "writable.",
            valueName: "host:port"), transform: { try HostPort(parsing: $0) })
    var signer: HostPort?

    @Option(
        help: ArgumentHelp("The time between two requests to the signer. (default: 60)", valueName: "seconds"),
        transform: DurationParser.seconds)
    var signerInterval = 60

    func validate() throws {
        guard (1...3600).contains(signerInterval) else {
            throw ValidationError("--signer-interval: \(signerInterval) is not in the range 1 to 3600")
        }
    }
}

/// Keeps the files of a node's identity as its signer wants them. `IdentityReloader` takes them into use.
final class CertificateRenewer: Sendable {
    let interval: Duration
    private let client: SignerClient
    private let jurisdictions: [String]
    private let logger: Logger
    private let state = Mutex((failures: 0, told: EventThrottle<String>(interval: .seconds(3600))))

    /// Nil for a node without a signer.
    init?(_ settings: NodeSettings, logger: Logger) {
        guard let address = settings.renewal.signer else { return nil }
        client = SignerClient(address, for: settings.identity)
        interval = .seconds(settings.renewal.signerInterval)
        jurisdictions = settings.region.jurisdictions
        self.logger = logger
    }

    /// Attempts that have failed since the last good one.
    var failures: Int { state.withLock { $0.failures } }

    /// Asks the signer once.
    func attempt() async {
        do {
            if try await client.renew(onlyIfDue: true, jurisdictions: jurisdictions) {
                logger.notice("certificate renewed")
            }
            state.withLock { $0.failures = 0 }
        } catch {
            let isNew = state.withLock { state in
                state.failures += 1
                return state.told.admits("\(error)")
            }
            guard isNew, !Task.isCancelled else { return }
            logger.warning("the identity cannot be kept up to date", metadata: [LogKey.errorReason: "\(error)"])
        }
    }
}
