import HTTPFormats
import HTTPServer
import NIOHTTP1
import RequestSigning

/// Relays the AWS KMS API. It changes nothing that a client signs.
struct AWSRelay: RelayedAPI {
    let placement: String

    func screen(_ request: HTTPRequest) -> HTTPScreening {
        let region = request.headers.first(name: "authorization").flatMap(AuthorizationHeader.init)?.scope.region
        guard let region, region != placement else { return .readBody() }
        let message = "This proxy serves the region \(placement) only. Set the client's region to it."
        return .refuse(AWSError(.invalidSignature, message).response())
    }

    func kind(of request: HTTPRequest) -> RequestKind {
        RequestKind(awsTarget: request.headers.first(name: "x-amz-target") ?? "")
    }

    func send(_ head: HTTPRequestHead, body: [UInt8], to node: Upstream) async throws -> HTTPResponse {
        var head = head
        head.headers.replaceOrAdd(name: VaultWire.proxyHeader, value: placement)
        return try await node.send(head, body: body)
    }

    func unavailable(_ message: String) -> HTTPResponse { AWSError(.dependencyTimeout, message).response() }

    func response(to rejection: HTTPRejection) -> HTTPResponse { AWSError(rejection).response() }
}
