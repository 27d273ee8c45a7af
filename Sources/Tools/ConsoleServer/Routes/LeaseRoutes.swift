import Administration
import ClientAPI
import KeyModel
import NIOCore

/// The calls of the page about databases and the leases of their accounts.
enum LeaseRoutes {
    private struct Page: Encodable {
        let rows: [LeaseRow]
        let next: String?
    }

    private struct Revocation: Encodable {
        let awaitingRemoval: UInt32
        let mayStillServe: [RemainderRow]?
    }

    private static let pageSize: UInt32 = 50

    static let all = [
        Route("leases/databases", fields: ["tenant"], listing: "databases") { call in
            try await call.client.listDatabases(in: try call.text("tenant")).map(DatabaseRow.init)
        },
        Route("leases/list", fields: ["scope", "after"], listing: "leases") { try await list($0) },
        Route("leases/revoke", fields: ["name"]) { try await revoke($0) },
    ]

    private static func list(_ call: RouteCall) async throws -> Page {
        let page = try await call.client.leasePage(
            in: try call.text("scope"), pageSize: pageSize, pageToken: try call.optionalText("after") ?? "")
        return Page(rows: page.leases.map(LeaseRow.init), next: page.nextPageToken.unlessEmpty)
    }

    /// The page ends one lease at a time, so a name that would stand for several is refused.
    private static func revoke(_ call: RouteCall) async throws -> Revocation {
        let name = try call.text("name")
        let parts = name.split(separator: "/", maxSplits: 2)
        guard parts.count == 3, LeaseID(String(parts[2])) != nil else {
            throw ClientError(.invalidRequest, "name must have the form placement/tenant/MOUNT/creds/ROLE/SERIAL")
        }
        let answer = try await call.client.revokeLeases(in: name, wait: .seconds(5))
        let left = answer.awaitingRemoval > 0 ? await call.client.remainders(after: .leases, of: name) : nil
        return Revocation(awaitingRemoval: answer.awaitingRemoval, mayStillServe: left)
    }
}
