import NIOCore
import NIOPosix
import Synchronization
import Transport

/// The TLS context of a client's next connection.
///
/// Credentials that came from a directory are looked at again whenever a connection is made, on a thread that may
/// block: a renewed certificate, key or trust root is in use from the next connection on. Files that are missing, half
/// written or do not fit together change nothing.
final class ClientIdentity: Sendable {
    private struct State {
        var context: TLSContext
        /// What the context was made from. Nil: not from files, so there is nothing to look at again.
        var files: IdentityFiles?
    }

    private let first: TLSCredentials
    private let state: Mutex<State>

    init(_ credentials: TLSCredentials) throws(TransportError) {
        first = credentials
        state = Mutex(State(context: try Self.makeContext(credentials), files: credentials.files))
    }

    init(foreign credentials: TLSCredentials) throws(TransportError) {
        let context = try TLSContext(foreignClient: credentials, protocols: [grpcApplicationProtocol])
        first = credentials
        state = Mutex(State(context: context, files: nil))
    }

    private static func makeContext(_ credentials: TLSCredentials) throws(TransportError) -> TLSContext {
        try TLSContext(client: credentials, protocols: [grpcApplicationProtocol])
    }

    /// Answers on `loop`, at once where there are no files.
    func context(on loop: any EventLoop) -> EventLoopFuture<TLSContext> {
        let current = state.withLock { $0 }
        guard let files = current.files else { return loop.makeSucceededFuture(current.context) }
        return NIOThreadPool.singleton.runIfActive(eventLoop: loop) { self.renewed(files.directory) }
            .flatMapErrorThrowing { _ in current.context }
    }

    private func renewed(_ directory: String) -> TLSContext {
        let current = state.withLock { $0 }
        // The look comes before the reading: what changes in between is seen at the next connection.
        guard let now = IdentityFiles(directory: directory), now != current.files,
            let new = try? Self.makeContext(first.renewed(from: directory))
        else { return current.context }
        state.withLock { $0 = State(context: new, files: now) }
        return new
    }
}
