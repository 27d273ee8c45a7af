import ClientAPI
import ProgramSupport

/// Tells somebody who lists `eu/ac` and gets no key that this names one whole tenant.
package struct TenantAdvice {
    /// As `eu/ac`; nil if the prefix is not a placement and a tenant.
    private let tenant: String?

    package init(prefix: String) {
        let parts = prefix.split(separator: "/")
        let isTenant = parts.count == 2 && !prefix.contains("*") && prefix.hasPrefix(parts.joined(separator: "/"))
        tenant = isTenant ? parts.joined(separator: "/") : nil
    }

    /// Runs the listing, which returns the number of keys. A node tells nobody of tenants whose keys they may not list.
    package func accompany(_ list: () async throws -> Int) async throws {
        do {
            if try await list() == 0 { advise { "there is no tenant \($0) with keys that you may list" } }
        } catch let error as ClientError {
            let mayBeBeginning = error.code == .permissionDenied || error.code == .invalidRequest
            if mayBeBeginning { advise { "\($0) is interpreted as the whole name of a tenant" } }
            throw error
        }
    }

    private func advise(_ finding: (String) -> String) {
        guard let tenant else { return }
        Console.complain(
            "claviger: \(finding(tenant)); '\(tenant)*' lists the tenants whose names begin with that prefix")
    }
}
