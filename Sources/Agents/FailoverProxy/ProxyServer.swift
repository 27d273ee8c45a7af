import FileFollowing
package import Files
package import HTTPServer
import Logging
import NIOPosix
import NIOSSL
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

    /// Follows the authorities of the nodes, and the certificate that the server shows, until cancelled.
    package func followFiles(showing shown: FollowedFiles<ServerCertificate>?, at server: HTTP1Server) async {
        var reminder = CertificateReminder()
        await FileLooks.run { isAsked in
            await FileLooks.offLoop { [self] in
                authorities.look(isAsked: isAsked) { tls in
                    for node in nodes { node.reconnect(by: tls) }
                }
                shown?.look(isAsked: isAsked) { try server.replaceCredentials($0.credentials) }
            }
            guard let term = shown?.value.credentials.term else { return }
            reminder.remind(of: term, as: "the proxy's certificate", in: logger)
        }
    }
}
