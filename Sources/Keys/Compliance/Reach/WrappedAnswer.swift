package import KeyModel

/// An answer of the Vault API that waits behind a token. No node can read it, so only its request tells what it has.
package struct WrappedAnswer: Sendable {
    /// The path of the request, which may begin with a namespace.
    private let segments: [String]
    let createdAt: Int64
    let expiresAt: Int64

    package init(path: String, createdAt: Int64, expiresAt: Int64) {
        segments = path.split(separator: "/").map(String.init)
        self.createdAt = createdAt
        self.expiresAt = expiresAt
    }

    /// An answer that was wrapped again has lost its path, so it may have anything.
    private var isRewrapped: Bool { segments.suffix(3) == ["sys", "wrapping", "unwrap"] }

    /// `path` begins with the secret's mount.
    package func mayHaveValue(ofSecret path: String) -> Bool {
        let wanted = path.split(separator: "/").map(String.init)
        let spellings = wanted.indices.map { Array(wanted[..<$0]) + ["data"] + Array(wanted[$0...]) } + [wanted]
        return isRewrapped || spellings.contains { Array(segments.suffix($0.count)) == $0 }
    }

    /// Whether it may have a plaintext or a data key. Each of the tenant's `aliases` may have led to the key.
    package func mayHavePlaintext(of key: KeyName, aliases: Set<String>) -> Bool {
        guard !isRewrapped else { return true }
        let routes: [[String]] = [["decrypt"], ["datakey", "plaintext"]]
        let request = segments.dropLast()
        guard let name = segments.last, let route = routes.first(where: { Array(request.suffix($0.count)) == $0 }),
            let mount = request.dropLast(route.count).last
        else { return false }
        let own = key.original.key
        if mount == MountPath.defaultTransit, own == name || aliases.contains(name) { return true }
        // Other paths produce a name that ends in a digest. One of the greatest length has lost the end of its path.
        let stem = own.dropLast(MountPath.digestDigits + 1)
        return stem.hasSuffix(MountPath.stem(of: "\(mount)/\(name)")) || own.utf8.count == 128
    }
}
