import HTTPServer
import KMIP
import MetricsPort
import NodeEndpoints
import UnaryGRPC

/// How a node shares out the descriptors that it may have. Files come first: whose connection is refused goes to
/// another node, but a write that gets no descriptor ends the process.
struct DescriptorPlan: Sendable {
    let limit: Int
    /// Tables of the store that are open at a time; the others are opened when they are read. Nil for all.
    let tables: Int?
    let server: UnaryServerConfiguration
    let http: HTTPServerConfiguration
    let kmip: KMIPPortLimits
    /// Whether callers get fewer connections than usual.
    let isShort: Bool

    /// More tables than any store has.
    private static let allTables = 4096
    /// Write-ahead logs, manifests, tables that are being written, the audit's files, secrets, event loops.
    private static let files = 128
    /// Peers that have not finished their handshake.
    private static let strangers = 64

    /// - Parameters:
    ///   - nodes: how many the federation has: each holds up to four connections with this one.
    ///   - loops: the event loops for callers: each has three descriptors, and `files` counts one loop.
    ///   - httpLoops: zero without an HTTP port. That port gets at most a third of the sockets for callers.
    ///   - kmipLoops: zero without KMIP ports. They get at most a quarter of those sockets.
    init(limit: Int, nodes: Int, loops: Int, httpLoops: Int, kmipLoops: Int) {
        self.limit = limit
        let share = limit / 4
        tables = share < Self.allTables ? max(32, share) : nil
        let reserve =
            min(share, Self.allTables) + Self.files + Self.strangers + 4 * nodes + MetricsServer.maximumConnections
            + 3 * (loops - 1)
        var server = UnaryServerConfiguration()
        server.largerMessageBytes = SecretHandler.largerMessageBytes
        let standard = server.maximumConnections
        var http = HTTPServerConfiguration()
        http.fit(sockets: (limit - reserve) / 3)
        self.http = http
        var kmip = KMIPPortLimits()
        kmip.fit(sockets: (limit - reserve) / 4)
        self.kmip = kmip
        let ofHTTP = httpLoops > 0 ? http.maximumSockets + 3 * httpLoops : 0
        let ofKMIP = kmipLoops > 0 ? kmip.sockets + 3 * kmipLoops : 0
        server.fit(sockets: limit - reserve - ofHTTP - ofKMIP)
        self.server = server
        isShort = server.maximumConnections < standard
    }
}
