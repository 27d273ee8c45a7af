package import StrictJSON

/// A secrets engine of the source.
package struct SourceMount: Sendable {
    enum Engine: String, Sendable {
        case transit
        case plainSecrets = "kv-v1"
        case versionedSecrets = "kv-v2"
        /// Every Vault has it, and it holds nothing that applications store for long.
        case builtIn
        case other
    }

    static let mountsPath = "sys/mounts"
    /// Lists the mounts on which the token has any right, and needs no right itself.
    static let visibleMountsPath = "sys/internal/ui/mounts"

    /// Without a slash at either end.
    let path: String
    let type: String
    let engine: Engine
    let description: String
    /// Random, so it tells this mount from one of the same name in another Vault or namespace.
    let uuid: String

    package init(path: String, _ fields: JSON) throws(SourceError) {
        guard let type = fields["type"]?.text else { throw .malformed("type") }
        guard let uuid = fields["uuid"]?.text ?? fields["accessor"]?.text else { throw .malformed("uuid") }
        self.path = SourcePath.folder(path) ?? path
        self.type = type
        self.uuid = uuid
        description = fields["description"]?.text ?? ""
        engine =
            switch type {
            case "transit": .transit
            case "kv", "generic": fields["options"]?["version"]?.text == "2" ? .versionedSecrets : .plainSecrets
            case "system", "identity", "cubbyhole", "ns_system", "ns_identity", "ns_cubbyhole": .builtIn
            default: .other
            }
    }
}

extension SourceConnection {
    /// The mounts in the order of their paths. The list is not whole if the token may not read `sys/mounts`.
    func mounts() async throws -> (mounts: [SourceMount], isWhole: Bool) {
        var isWhole = true
        var table: JSON?
        do {
            table = try await read(SourceMount.mountsPath)
        } catch SourceError.denied {
            isWhole = false
            table = try await read(SourceMount.visibleMountsPath)?["secret"]
        }
        guard let table else { throw SourceError.malformed("data") }
        guard !isWhole || !table.members.isEmpty else {
            throw SourceError.unusable("it lists none, although every Vault has sys/; check --from")
        }
        let mounts = try table.members.map { try SourceMount(path: $0.key, $0.value) }
        return (mounts.sorted { $0.path < $1.path }, isWhole)
    }
}
