import HTTPFormats
import HTTPServer
import NIOHTTP1
import Synchronization

/// Relays the Vault API, and keeps its reads from going back when the node changes.
final class VaultRelay: RelayedAPI {
    private let placement: String
    private let seen = Mutex(SeenIndex())

    init(placement: String) { self.placement = placement }

    /// A login or a body can name a placement too. The node refuses those by `VaultWire.proxyHeader`.
    func screen(_ request: HTTPRequest) -> HTTPScreening {
        guard let named = VaultWire.token(in: request.headers).flatMap(VaultWire.placement(ofToken:)) else {
            return .readBody(maximumBytes: VaultWire.maximumAnonymousBodyBytes)
        }
        guard named == placement else { return .refuse(VaultError.outsideProxy(of: placement).response()) }
        return .readBody(maximumBytes: VaultWire.maximumBodyBytes)
    }

    func kind(of request: HTTPRequest) -> RequestKind { RequestKind(vaultMethod: request.method, path: request.path) }

    func send(_ head: HTTPRequestHead, body: [UInt8], to node: Upstream) async throws -> HTTPResponse {
        var head = head
        head.headers.replaceOrAdd(name: VaultWire.proxyHeader, value: placement)
        // A node takes only the latest of several indexes, so the answer may say nothing about the proxy's.
        let hasOwnIndex = head.headers.contains(name: VaultWire.indexHeader)
        let sent = seen.withLock { $0.latest }
        if let sent { head.headers.add(name: VaultWire.indexHeader, value: sent.text) }
        let response = try await node.send(head, body: body)
        if let answered = response.headers.first(name: VaultWire.indexHeader).flatMap(SeenIndex.Token.init) {
            let isServed = response.status.code < 300 && !hasOwnIndex
            seen.withLock { $0.note(answered, accepted: isServed ? sent : nil) }
        }
        return response
    }

    func unavailable(_ message: String) -> HTTPResponse { VaultError.unavailable(message).response() }

    func response(to rejection: HTTPRejection) -> HTTPResponse { VaultError(rejection).response() }
}
