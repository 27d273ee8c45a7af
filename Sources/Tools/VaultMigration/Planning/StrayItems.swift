import ClientAPI
import FoundationEssentials

/// Finds what an earlier run has moved from a mount that the source does not have.
///
/// An item records its mount but not its Vault, so a removed mount looks like one of a second source. That is why the
/// finding is a note: it must not keep a tenant with two sources incomplete for good.
struct StrayItems {
    private let client: FailoverClient
    private let tenant: String
    private let known: [Digest]

    /// - Parameter mounts: all that the source has.
    init(of migration: Migration, beside mounts: [SourceMount]) throws {
        client = migration.client
        tenant = migration.tenant
        known = try mounts.map { try Digest(of: Array($0.uuid.utf8)) }
    }

    /// - Parameter compared: the names that this run has compared with the source already.
    func problem(in mount: Claviger_V1_Mount, except compared: Set<String>) async throws -> Problem? {
        do {
            for name in try await names(in: mount) where !compared.contains(name) {
                guard let origin = try await origin(of: name, in: mount), !known.contains(origin.source) else {
                    continue
                }
                return Problem(
                    .mountNotAtSource, "Claviger has items, such as \(name), from a mount that the source does not have"
                )
            }
            return nil
        } catch {
            let cause = try Problem(from: error).detail
            return Problem(
                .mountNotAtSource, "not checked for items from a mount that the source has removed: \(cause)")
        }
    }

    private func names(in mount: Claviger_V1_Mount) async throws -> [String] {
        switch mount.engine {
        case "transit": return try await client.listTransitKeys(in: tenant, mount: mount.path)
        case "kv": return try await client.listSecrets(in: "\(tenant)/\(mount.path)", recursive: true)
        default: return []
        }
    }

    private func origin(of name: String, in mount: Claviger_V1_Mount) async throws -> Origin? {
        guard mount.engine == "transit" else {
            return Origin(Array(try await client.describeSecret("\(tenant)/\(mount.path)/\(name)").origin))
        }
        var key = Claviger_V1_TransitKeyName()
        key.tenant = tenant
        key.mount = mount.path
        key.name = name
        return Origin(Array(try await client.describeTransitKey(key).key.origin))
    }
}
