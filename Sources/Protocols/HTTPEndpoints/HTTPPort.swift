import HTTPFormats
package import HTTPServer
package import KeyModel
import KeyReplication
package import ServiceCore

/// Routes the requests of a node's HTTP port. `/healthz/PLACEMENT` is answered here, `/v1/…` by Vault's API,
/// and the rest by that of AWS KMS.
package struct HTTPPort: HTTPService {
    private let core: NodeCore
    private let aws: any HTTPService
    private let vault: any HTTPService
    private let serves: @Sendable (PlacementName) -> Bool

    /// `serves` says whether the node would serve an Encrypt in a placement now.
    package init(
        core: NodeCore, aws: any HTTPService, vault: any HTTPService,
        serves: @escaping @Sendable (PlacementName) -> Bool
    ) {
        self.core = core
        self.aws = aws
        self.vault = vault
        self.serves = serves
    }

    package func screen(_ request: HTTPRequest) -> HTTPScreening {
        if HolderHealth.isRequested(by: request) { return .readBody(maximumBytes: 0) }
        let screening = api(of: request).screen(request)
        // A proxy has sent the body already, and would need a new TLS connection for its next call.
        guard case .refuse(let response) = screening, VaultWire.isProxied(request) else { return screening }
        return .refuseAfterBody(response)
    }

    package func handle(_ exchange: HTTPExchange) {
        guard HolderHealth.isRequested(by: exchange.request) else { return api(of: exchange.request).handle(exchange) }
        let name = String(exchange.request.path.dropFirst(HolderHealth.pathPrefix.count))
        exchange.respond(health(of: name)?.response ?? HolderHealth.unavailable)
    }

    package func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse? {
        // Only Vault's clients send other methods than POST, and an unknown one leaves no path to decide by.
        let service = request.map(api(of:)) ?? (rejection == .unknownMethod ? vault : aws)
        return service.response(to: rejection, of: request)
    }

    private func api(of request: HTTPRequest) -> any HTTPService { VaultWire.isRequested(by: request) ? vault : aws }

    private func health(of text: String) -> HolderHealth? {
        guard let name = try? PlacementName(text), let runtime = core.placements[name], serves(name),
            let age = runtime.age(now: monotonicNow()), let rule = runtime.view.placement?.placement
        else { return nil }
        return HolderHealth(
            ageMilliseconds: age / 1_000_000, plaintextJurisdictions: rule.servePlaintextAt, region: core.region.name)
    }
}
