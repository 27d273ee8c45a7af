import KeyModel
import KeyReplication
import ServiceCore

/// Compares the selectors of keys with the transit mounts.
extension MountService {
    /// The AWS KMS API and KMIP give their keys such names.
    private static let ownPatterns = ["aws-*", "kmip-*"]

    /// A sentence if the statement selects other keys of the mounts than its writer will expect. `mounts` are the paths
    /// of the transit mounts, in order.
    func warning(aboutKeysOf statement: PolicyStatement, among mounts: [String], at runtime: PlacementRuntime)
        -> String?
    {
        let keys = statement.keys
        if let mount = keys.mount { return Self.warning(about: statement, selecting: mount, among: mounts) }
        guard let name = keys.name, !name.beginning.isEmpty, name.beginning != name.text else { return nil }
        let reached = mounts.filter { $0 != MountPath.defaultTransit && keys.reaches(mount: $0) }
        guard !reached.isEmpty || mayMeanFutureMount(name, in: statement, at: runtime) else { return nil }
        let present = reached.isEmpty ? "" : " (now \(reached.prefix(8).joined(separator: ", ")))"
        return "statement \(statement.id) selects the name \(name), which covers keys in every transit mount whose "
            + "path begins alike\(present), and in the mount transit: select one mount with 'mount'"
    }

    /// A policy often comes before its mount. Only users and roles reach mounts, and a name that keys have already is
    /// taken for what it says.
    private func mayMeanFutureMount(_ name: NamePattern, in statement: PolicyStatement, at runtime: PlacementRuntime)
        -> Bool
    {
        guard let tenant = statement.tenant, name.text == name.beginning + "*", name.beginning.hasSuffix("-"),
            !Self.ownPatterns.contains(name.text),
            statement.principals.contains(where: { $0.text.split(separator: "/").dropFirst(2).first == "tenant" })
        else { return false }
        return runtime.view.keys(withPrefix: "\(runtime.name)/\(tenant)/\(name.beginning)", limit: 1).isEmpty
    }

    private static func warning(about statement: PolicyStatement, selecting mount: MountPattern, among mounts: [String])
        -> String?
    {
        let selected = mounts.filter(mount.matches)
        guard !selected.isEmpty else {
            let owner = statement.tenant.map { "tenant \($0)" } ?? "any tenant"
            return "statement \(statement.id) selects the mount \(mount), which is no transit mount of \(owner) now"
        }
        let beginnings = selected.map(MountPath.beginningOfKeys(in:)).filter { !$0.isEmpty }
        guard let name = statement.keys.name, beginnings.contains(where: { name.text.hasPrefix($0) }) else {
            return nil
        }
        return "statement \(statement.id) selects the name \(name) in the mount \(mount): with 'mount', 'name' is what "
            + "follows keys/ in a key's path, and not its name in Claviger"
    }
}
