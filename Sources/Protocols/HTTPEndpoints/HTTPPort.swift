import HTTPFormats
package import HTTPServer
package import KeyModel
import KeyReplication
package import ServiceCore

/// Routes the requests of a node's HTTP port. `/healthz/PLACEMENT` is answered here, and the rest by the API.
package struct HTTPPort: HTTPService {
    private let core: NodeCore
    private let api: any HTTPService
    private let serves: @Sendable (PlacementName) -> Bool

    /// `serves` says whether the node would serve an Encrypt in a placement now.
    package init(core: NodeCore, api: any HTTPService, serves: @escaping @Sendable (PlacementName) -> Bool) {
        self.core = core
        self.api = api
        self.serves = serves
    }

    package func screen(_ request: HTTPRequest) -> HTTPScreening {
        HolderHealth.isRequested(by: request) ? .readBody(maximumBytes: 0) : api.screen(request)
    }

    package func handle(_ exchange: HTTPExchange) {
        guard HolderHealth.isRequested(by: exchange.request) else { return api.handle(exchange) }
        let name = String(exchange.request.path.dropFirst(HolderHealth.pathPrefix.count))
        exchange.respond(health(of: name)?.response ?? HolderHealth.unavailable)
    }

    package func response(to rejection: HTTPRejection, of request: HTTPRequest?) -> HTTPResponse? {
        api.response(to: rejection, of: request)
    }

    private func health(of text: String) -> HolderHealth? {
        guard let name = try? PlacementName(text), let runtime = core.placements[name], serves(name),
            let age = runtime.age(now: monotonicNow()), let rule = runtime.view.placement?.placement
        else { return nil }
        return HolderHealth(ageMilliseconds: age / 1_000_000, plaintextJurisdictions: rule.servePlaintextAt)
    }
}
