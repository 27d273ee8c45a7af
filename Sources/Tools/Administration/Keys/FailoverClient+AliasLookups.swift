package import ClientAPI
import NIOCore

/// Lookups that only improve a command's output. They never fail, because the caller may lack the right to read.
extension FailoverClient {
    /// Nil if the key cannot be described in a short time.
    package func keyIfVisible(_ name: String) async -> Claviger_V1_Key? {
        try? await describeKey(name, confirmed: true, timeout: .seconds(2))
    }

    /// The name of the key that `name` stands for, or else `name` itself.
    package func ownName(of name: String) async -> String {
        guard name.split(separator: "/").count == 3 else { return name }
        return await keyIfVisible(name)?.name.unlessEmpty ?? name
    }

    private func visibleAliases(prefix: String) async -> [Claviger_V1_Alias] {
        (try? await listAliases(prefix: prefix)) ?? []
    }

    /// Nil if there is no such alias, or if the caller may not list it.
    package func aliasIfVisible(_ name: String) async -> Claviger_V1_Alias? {
        await visibleAliases(prefix: name).first { $0.name == name }
    }

    /// Those of the full names that are aliases.
    func aliases(among names: [String]) async -> Set<String> {
        let tenants = Set(names.map { $0.split(separator: "/").prefix(2).joined(separator: "/") })
        var aliases: Set<String> = []
        for tenant in tenants { aliases.formUnion(await visibleAliases(prefix: tenant + "/").map(\.name)) }
        return aliases.intersection(names)
    }
}
