import Logging
import Synchronization
import Telemetry
import Transport

/// The certificate of a port whose clients check host names: the node's own, or that of another authority.
final class ShownCertificate: Sendable {
    /// Puts credentials into force at the port.
    typealias Install = (TLSCredentials) throws -> Void

    private struct State {
        var identity: TLSCredentials
        /// Shown in place of the node's own certificate.
        var foreign: ServerCertificate?

        var credentials: TLSCredentials {
            var credentials = foreign?.credentials ?? identity
            credentials.trustRoots = identity.trustRoots
            credentials.admission = identity.admission
            credentials.admitsAnonymous = true
            return credentials
        }
    }

    /// Nil where the node's own certificate is shown.
    let directory: String?
    private let protocolName: String
    private let state: Mutex<State>
    private let logger: Logger

    init(of protocolName: String, in directory: String?, identity: TLSCredentials, logger: Logger) throws {
        self.protocolName = protocolName
        self.directory = directory
        self.logger = logger
        state = Mutex(State(identity: identity, foreign: try directory.map(ServerCertificate.init(directory:))))
    }

    /// What the port shows now. They trust the node's authorities.
    var credentials: TLSCredentials { state.withLock { $0.credentials } }

    func replaceIdentity(_ identity: TLSCredentials, by install: Install) throws {
        try state.withLock { state in
            state.identity = identity
            try install(state.credentials)
        }
    }

    /// Reads the directory again. It blocks.
    func reload(by install: Install) {
        guard let directory else { return }
        do {
            let next = try ServerCertificate(directory: directory)
            try state.withLock { state in
                guard state.foreign != next else { return }
                state.foreign = next
                try install(state.credentials)
                logger.notice("new \(protocolName) certificate in force")
            }
        } catch {
            logger.error(
                "\(protocolName) certificate refused; the former one stays in force",
                metadata: [LogKey.errorReason: "\(error)"])
        }
    }
}
