import KeyModel
import LeaseOperations

/// The names and rows of databases and leases.
enum LeaseDecoders {
    static let all = [id, scope, databaseName, database] + AccountLease.State.allCases.map(row(in:))

    private static let id = FuzzedDecoder(
        "lease-id", from: "a caller", shape: .text, isCanonical: true,
        seeds: { VaultDecoders.seeds("teams/db/creds/shop/5f0c9a41") },
        decode: { input -> LeaseID? in String(validating: input, as: UTF8.self).flatMap { LeaseID($0) } },
        encode: { Array($0.description.utf8) })

    private static let scope = FuzzedDecoder(
        "lease-scope", from: "a caller", shape: .text, isCanonical: false,
        seeds: { VaultDecoders.seeds("eu/acme/database/creds/") },
        decode: { try LeaseScope(parsing: VaultDecoders.text($0)) },
        encode: { Array("\($0.placement)/\($0.tenant)/\($0.path)".utf8) })

    private static let databaseName = FuzzedDecoder(
        "database-name", from: "a caller", shape: .text, isCanonical: true,
        seeds: { VaultDecoders.seeds("eu/acme/database/config/orders") },
        decode: { try DatabaseName(parsing: VaultDecoders.text($0)) },
        encode: { Array("\($0.placement)/\($0.tenant)/\($0.path)".utf8) })

    private static let database = FuzzedDecoder.body(
        "database-row",
        seeds: {
            let head = BodySeed().texts("mariadb", "mark", "spiffe://d/db").numbers(1000, as: Int64.self)
            return [head.texts("shop").numbers(60, 600, as: UInt32.self).bytes]
        }, rewriting: { DatabaseRegistration(body: $0)?.body })

    private static func row(in state: AccountLease.State) -> FuzzedDecoder {
        let verifier = state == .pending ? "*00" : ""
        let cause: UInt8 = state == .ended ? 2 : 0
        return .body(
            "\(state.rawValue)-lease-row",
            seeds: {
                let texts = BodySeed().texts("orders", "clv_a", verifier, "spiffe://d/a", "accessor")
                return [texts.numbers(cause, as: UInt8.self).numbers(1000, 2000, 0, 0, as: Int64.self).bytes]
            },
            rewriting: { body in
                let id = ResourceID(kind: state.kind, tenant: try? TenantName("acme"), name: "database/creds/shop/7f")
                _ = LeaseOutline(body: body)?.isOverdue(at: 0)
                return AccountLease(stored: Resource(id, body: body))?.body
            })
    }
}
