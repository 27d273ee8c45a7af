import Administration
import ClientAPI

/// The calls of the page about partners, and about the keys that go to them or come from them.
enum PartnerRoutes {
    private struct Publications: Encodable {
        let rows: [PublicationRow]
        let warnings = PublicationRow.trustWarnings
    }

    static let all = [
        Route("partners/list", fields: ["placement"]) { call in
            try await PartnerRow.all(in: try call.text("placement"), by: call.client)
        },
        Route("partners/publications", fields: ["prefix"], listing: "publications") { call in
            Publications(rows: try await call.client.publications(in: try call.text("prefix")).map(PublicationRow.init))
        },
        Route("partners/subscriptions", fields: ["prefix"], listing: "subscriptions") { call in
            try await call.client.subscriptions(in: try call.text("prefix")).map(SubscriptionRow.init)
        },
    ]
}
