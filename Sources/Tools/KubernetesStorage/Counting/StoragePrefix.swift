import FoundationEssentials

/// The API server's `--etcd-prefix`, below which it stores each object as `[group/]resource/[namespace/]name`.
package struct StoragePrefix: Sendable, CustomStringConvertible {
    /// These resources are stored under another name than their own.
    private static let renamed = [
        "minions": "nodes", "controllers": "replicationcontrollers", "ingress": "ingresses",
        "services/specs": "services", "services/endpoints": "endpoints",
    ]
    /// Longer keys are cut, since only their names are shown. Kubernetes makes none of more than 1,000 bytes.
    private static let longestKey = 1024

    /// Begins and ends with a slash.
    package let description: String
    /// The first key of the range.
    let start: Data

    /// Adds the slashes that the API server adds.
    package init(_ text: String) {
        description = "/" + text.split(separator: "/").map { "\($0)/" }.joined()
        start = Data(description.utf8)
    }

    /// The first key behind the range. The character "0" follows "/".
    var end: Data { start.dropLast() + [UInt8(ascii: "0")] }

    func contains(_ key: Data) -> Bool { key.starts(with: start) }

    /// Whether a name of an EncryptionConfiguration or of `kubectl` can mean a resource that `object(at:)` has named.
    /// The keys of most built-in resources lack the group, and people leave out that of a custom resource.
    package static func name(_ name: String, means resource: String) -> Bool {
        let plural = name.prefix { $0 != "." }
        let group = name.dropFirst(plural.count + 1)
        if group.isEmpty { return resource.prefix { $0 != "." } == plural }
        let isBuiltIn = !group.contains(".") || group.hasSuffix(".k8s.io")
        return resource == name || isBuiltIn && resource == plural
    }

    /// Splits a key below the prefix. A custom resource is named `resource.group`, as `kubectl` names it.
    func object(at key: Data) -> (resource: String, name: String) {
        let path = String(decoding: key.dropFirst(start.count).prefix(Self.longestKey), as: UTF8.self)
        let parts = path.utf8.split(separator: UInt8(ascii: "/"), maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(Substring($0)) }
        let first = parts[0]
        if parts.count == 3 {
            // Only groups with a dot are part of the key, and no resource has a dot.
            if first.utf8.contains(UInt8(ascii: ".")) { return ("\(parts[1]).\(first)", parts[2]) }
            if let resource = Self.renamed["\(first)/\(parts[1])"] { return (resource, parts[2]) }
        }
        return (Self.renamed[first] ?? first, parts.dropFirst().joined(separator: "/"))
    }
}
