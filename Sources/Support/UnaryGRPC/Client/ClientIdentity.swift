import Files
import NIOCore
import NIOPosix
import Synchronization
import Transport

/// The TLS context of a client's next connection.
///
/// Followed files are looked at whenever a connection is made, on a thread that may block.
final class ClientIdentity: Sendable {
    struct Prepared {
        let context: TLSContext
        /// The number of the files' edition that the context was made from.
        let edition: Int
    }

    private let files: FollowedFiles<TLSCredentials>?
    private let prepared: Mutex<Prepared>

    init(_ credentials: TLSCredentials) throws(TransportError) {
        let edition = credentials.files?.edition
        let context = try Self.makeContext(edition?.value ?? credentials)
        files = credentials.files
        prepared = Mutex(Prepared(context: context, edition: edition?.number ?? 0))
    }

    init(foreign credentials: TLSCredentials) throws(TransportError) {
        let context = try TLSContext(foreignClient: credentials, protocols: [grpcApplicationProtocol])
        files = nil
        prepared = Mutex(Prepared(context: context, edition: 0))
    }

    private static func makeContext(_ credentials: TLSCredentials) throws(TransportError) -> TLSContext {
        try TLSContext(client: credentials, protocols: [grpcApplicationProtocol])
    }

    /// The number of the edition in force, as of the last look.
    var edition: Int { files?.edition.number ?? 0 }

    /// Answers on `loop`, at once where there are no files.
    func latest(on loop: any EventLoop) -> EventLoopFuture<Prepared> {
        let former = prepared.withLock { $0 }
        guard let files else { return loop.makeSucceededFuture(former) }
        return NIOThreadPool.singleton.runIfActive(eventLoop: loop) { () -> Prepared in
            files.look()
            let edition = files.edition
            guard edition.number != former.edition else { return former }
            let new = Prepared(context: try Self.makeContext(edition.value), edition: edition.number)
            self.prepared.withLock { $0 = new }
            return new
        }.flatMapErrorThrowing { _ in former }
    }
}
