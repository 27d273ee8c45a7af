package import HTTPServer
package import Logging
import NIOPosix
import Telemetry
package import Transport

extension ProxyService {
    /// A server for this proxy, with TLS if there is a certificate. It raises the limit on open files.
    package func makeServer(showing shown: ServerCertificate?, nodeCount: Int) throws -> HTTP1Server {
        var limits = HTTPServerConfiguration()
        // Each caller's connection can have one to a node, and failover leaves idle ones behind.
        limits.fit(sockets: DescriptorLimit.raise() / (nodeCount + 2))
        let group = MultiThreadedEventLoopGroup.singleton
        guard let shown else { return HTTP1Server(service: self, configuration: limits, group: group) }
        return try HTTP1Server(service: self, configuration: limits, group: group, credentials: shown.credentials)
    }
}

extension HTTP1Server {
    private static let reloadInterval = Duration.seconds(30)

    /// Takes each renewed certificate in `directory` into use, until cancelled. `first` is the one that is shown now.
    package func keepCurrent(_ first: ServerCertificate?, from directory: String?, logger: Logger) async {
        var shown = first
        while (try? await Task.sleep(for: Self.reloadInterval)) != nil {
            do {
                guard let next = try directory.map(ServerCertificate.init(directory:)), next != shown else { continue }
                try replaceCredentials(next.credentials)
                shown = next
                logger.notice("new certificate in force")
            } catch {
                logger.error(
                    "certificate refused; the former one stays in force", metadata: [LogKey.errorReason: "\(error)"])
            }
        }
    }
}
