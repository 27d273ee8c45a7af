import FileFollowing
import Files
import Logging
import Synchronization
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
    private let files: FollowedFiles<ServerCertificate>?
    private let state: Mutex<State>
    private let reminder = Mutex(CertificateReminder())
    private let logger: Logger

    init(of protocolName: String, in directory: String?, identity: TLSCredentials, logger: Logger) throws {
        self.protocolName = protocolName
        self.directory = directory
        self.logger = logger
        let files = try directory.map { directory in
            try ServerCertificate.follow(directory, as: "\(protocolName) certificate") { $0.log(to: logger) }
        }
        self.files = files
        state = Mutex(State(identity: identity, foreign: files?.value))
    }

    /// What the port shows now. They trust the node's authorities.
    var credentials: TLSCredentials { state.withLock { $0.credentials } }

    /// Whether the files in the directory are not those in force, because the port cannot use them.
    var refusesFiles: Bool { files?.problem != nil }

    func replaceIdentity(_ identity: TLSCredentials, by install: Install) throws {
        try state.withLock { state in
            state.identity = identity
            try install(state.credentials)
        }
    }

    /// Takes a changed certificate in the directory into use. It blocks.
    func look(isAsked: Bool, by install: Install) {
        guard let files else { return }
        files.look(isAsked: isAsked) { next in
            try state.withLock { state in
                let changed = State(identity: state.identity, foreign: next)
                try install(changed.credentials)
                state = changed
            }
        }
        let term = files.value.credentials.term
        reminder.withLock { $0.remind(of: term, as: "the \(protocolName) certificate", in: logger) }
    }
}
