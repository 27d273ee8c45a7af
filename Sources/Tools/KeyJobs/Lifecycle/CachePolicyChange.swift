import Administration
package import ClientAPI
import ProgramSupport

/// Replaces the bounds within which callers may cache the data keys of a key, or of a tenant's keys.
package struct CachePolicyChange {
    private let name: String
    private let wanted: Claviger_V1_CachePolicy

    package init(of name: String, to wanted: Claviger_V1_CachePolicy) {
        self.name = name
        self.wanted = wanted
    }

    /// Returns the policy in force and the own name of its subject. It warns if caches may keep the former bounds.
    package func run(by client: FailoverClient) async throws -> (Claviger_V1_CachePolicy, String) {
        // The answer shows a lower age, but not a lower bound on messages.
        var hadCaches = false
        if wanted.maxMessages != 0 { hadCaches = (try? await client.cachePolicy(of: name))?.longestAgeMs != 0 }
        let found = try await replace(by: client)
        let subject = await client.ownName(of: name)
        if found.longestAgeMs > found.maxAgeMs || hadCaches {
            await client.remainders(after: .caching, of: subject).warn()
        }
        return (found, subject)
    }

    /// Explains why a lower age can require approval.
    private func replace(by client: FailoverClient) async throws -> Claviger_V1_CachePolicy {
        do throws(ClientError) {
            return try await client.setCachePolicy(wanted, of: name)
        } catch {
            let setsOnlyAge = wanted.maxAgeMs != 0 && wanted.maxMessages == 0
            if error.code == .approvalRequired, setsOnlyAge,
                let present = try? await client.cachePolicy(of: name), present.maxMessages != 0,
                wanted.maxAgeMs <= present.maxAgeMs
            {
                Console.complain(
                    "this lifts the bound on messages: to change only the age, add --max-messages "
                        + "\(present.maxMessages)")
            }
            throw error
        }
    }
}
