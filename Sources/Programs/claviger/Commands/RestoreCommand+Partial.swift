import Administration
import ArgumentParser
import BackupJobs
import KeyModel
import ProgramSupport

/// `claviger restore --key` and `--tenant`
extension RestoreCommand {
    /// Nil for the whole placement.
    func part() throws -> TenantRestore.Part? {
        guard key == nil || tenant == nil else { throw ValidationError("specify at most one of --key and --tenant") }
        let prefix = placement.name + "/"
        if let key {
            guard let name = try? KeyName(parsing: key), key.hasPrefix(prefix) else {
                throw ValidationError("--key requires the full name of a key, as \(prefix)TENANT/KEY")
            }
            return .init(tenant: name.tenant.rawValue, key: name.key, fullName: key)
        }
        guard let tenant else { return nil }
        guard let name = try? TenantName(String(tenant.dropFirst(tenant.hasPrefix(prefix) ? prefix.count : 0))) else {
            throw ValidationError("--tenant requires the name of a tenant, as TENANT or \(prefix)TENANT")
        }
        return .init(tenant: name.rawValue)
    }

    /// Fails where the backup brings nothing back although the placement lacks some of its versions, and where a
    /// mount or a secret is left out.
    func restore(_ part: TenantRestore.Part) async throws {
        let restore = TenantRestore(of: part, try inputs(), in: federation)
        let outcome = try await restore.run { try consent.isGiven(to: "Restore", after: $0) }
        let warnings = await restore.aliasWarnings(after: outcome)
        defer { for warning in warnings { Console.complain("warning: \(warning)") } }
        try federation.output.item(outcome, text: outcome.text)
        let leftOut = outcome.leftOut
        if leftOut > 0 {
            Console.complain(
                "\(leftOut.counted("resource is", "resources are")) left out, for the reason in the column ADDED: "
                    + "write missing versions anew; if it names a mount, add or remove that, and run this command again"
            )
        }
        if outcome.isInVain || leftOut > 0 { throw ExitCode.failure }
    }
}
