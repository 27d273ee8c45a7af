import ClientAPI
import Sovereignty
import Synchronization

/// The calls that belong to no page. Only `placements` asks a node.
enum SessionRoutes {
    private struct Session: Encodable {
        let principal: String
        let jurisdictions: [String]
        let connectionArguments: [String]
        /// The file of `--key`.
        let approverKey: String?
    }

    private struct Placement: Encodable {
        let name: String
        let jurisdictions: [String]
        let holders: [String]
        let isOpen: Bool
    }

    static let all = [
        Route("login", fields: ["code"], requiresLogin: false) { call in
            let code = try call.text("code")
            guard let token = call.state.logins.withLock({ $0.redeem(code, at: .now) }) else {
                throw ClientError(.unauthenticated, "this link was already used, or is older than a minute")
            }
            return ["token": token]
        },
        Route("logout") { call in
            call.state.logins.withLock { $0.revoke(call.token) }
            return true
        },
        Route("session") { call in
            Session(
                principal: call.settings.principal, jurisdictions: call.settings.jurisdictions,
                connectionArguments: call.settings.connectionArguments, approverKey: call.settings.approver?.path)
        },
        Route("placements") { call in
            try await call.client.describeFederation().placements.map {
                Placement(
                    name: $0.name, jurisdictions: $0.jurisdictions, holders: $0.allHolders,
                    isOpen: $0.isOpen(under: call.settings.jurisdictions))
            }
        },
    ]
}

extension Claviger_V1_Placement {
    /// Whether the client will let calls about it pass. This only tells pages what to offer.
    func isOpen(under machine: [String]) -> Bool { machine.isEmpty || Jurisdictions.all(machine, in: jurisdictions) }
}
