import Authority
import Files
import Glibc
import Identity
import Topology

/// Writes the files of `claviger kubernetes setup`. It adds what is missing, and never changes a file or a key.
package struct SetupFolder {
    /// A file of the setup.
    package struct Entry: Encodable {
        package let path: String
        /// False if an equal file was there.
        package let written: Bool
    }

    /// What is in the folder afterwards.
    package struct Result {
        package let files: [Entry]
        /// The fingerprint of the key that waits for its certificate; nil if the identity is complete, or is enrolled.
        package let requestedKey: String?
    }

    private static let fileLimit = 1 << 20

    private let setup: ClusterSetup

    package init(setup: ClusterSetup) { self.setup = setup }

    private var directory: IdentityDirectory { IdentityDirectory(setup.identityFolder) }

    /// Writes the missing files, and a signing request unless the identity is complete or the pod enrolls it.
    package func write() throws -> Result {
        let files = setup.files
        let missing = try missing(among: files)
        let requested = try identityToRequest()
        for folder in [setup.settings.folder, setup.apiServerFolder] { try Self.makePublicFolder(folder) }
        var drafts = missing.map { PrivateFile.Draft($0.text, at: $0.path, mode: 0o644) }
        var entries = files.map { file in Entry(path: file.path, written: missing.contains { $0.path == file.path }) }
        var requestedKey: String?
        if let requested {
            let request = try directory.request(for: requested)
            requestedKey = try fingerprint(of: request, for: requested)
            let earlier = try earlierRequest(for: requested)
            guard earlier == nil || earlier == requestedKey else {
                throw LocatedError(setup.requestPath, "is for a key that is not in its folder; remove the file")
            }
            if earlier == nil { drafts.append(PrivateFile.Draft(request, at: setup.requestPath, mode: 0o644)) }
            entries.insert(Entry(path: setup.requestPath, written: earlier == nil), at: 0)
        }
        try PrivateFile.write(drafts)
        return Result(files: entries, requestedKey: requestedKey)
    }

    /// Throws if a file exists with another text: an API server may depend on what it says.
    private func missing(among files: [ClusterSetup.File]) throws -> [ClusterSetup.File] {
        let present = files.filter { TextFile.exists($0.path) }
        let changed = try present.filter {
            try Self.lines(TextFile.read($0.path, limit: Self.fileLimit, droppingMark: true)) != Self.lines($0.text)
        }
        guard changed.isEmpty else {
            throw SetupError(
                "nothing was written, because these files differ from what the options give: "
                    + "\(changed.map(\.path).joined(separator: ", ")); repeat the earlier options, or move the files "
                    + "away and compare them with the new ones. Keep every provider that has encrypted an object")
        }
        return files.filter { !TextFile.exists($0.path) }
    }

    /// Nil if no request is needed. Throws if the folder has another identity, or a key that a new certificate would
    /// replace.
    private func identityToRequest() throws -> SPIFFEID? {
        if setup.settings.enrollment != nil { try directory.checkMayChange() }
        if TextFile.exists(directory.certificatePath) {
            let present = try directory.summary().identity
            guard present.map(isOfSetup) == true else {
                throw LocatedError(
                    directory.path,
                    "contains the identity \(present?.uri ?? "of another program"), not \(setup.identityName); repeat "
                        + "the earlier cluster and --machine, or use another --out")
            }
            if directory.isComplete { return nil }
        }
        guard setup.settings.enrollment == nil, let identity = setup.identity else { return nil }
        try directory.checkMayChange()
        guard !TextFile.exists(directory.keyPath) || TextFile.exists(directory.pendingKeyPath) else {
            throw LocatedError(directory.path, "contains a key of an incomplete identity; restore or move the folder")
        }
        _ = try earlierRequest(for: identity)
        return identity
    }

    private func isOfSetup(_ present: SPIFFEID) -> Bool {
        setup.identity.map { $0 == present } ?? present.uri.hasPrefix(ClusterSetup.identityPrefix(setup.settings))
    }

    /// The fingerprint of the key in the request of an earlier run. Throws if that is for another identity.
    private func earlierRequest(for identity: SPIFFEID) throws -> String? {
        guard TextFile.exists(setup.requestPath) else { return nil }
        let request = try TextFile.read(setup.requestPath, limit: CertificateFile.limit, droppingMark: true)
        return try fingerprint(of: request, for: identity)
    }

    private func fingerprint(of request: String, for identity: SPIFFEID) throws -> String {
        KeyFingerprint.of(
            try CertificateRequest(pem: request, for: identity, source: setup.requestPath).publicKey)
    }

    /// An editor may change the line ends of a file without changing what it says.
    private static func lines(_ text: String) -> [Substring] { text.split(whereSeparator: \.isNewline) }

    /// An API server that is not root must be able to read its file, whatever the umask is.
    private static func makePublicFolder(_ path: String) throws {
        guard !path.isEmpty, !TextFile.exists(path) else { return }
        try makePublicFolder(String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]))
        try PrivateFile.makeDirectory(path)
        guard chmod(path, 0o755) == 0 else {
            throw LocatedError(path, "cannot be made readable: \(SystemError.phrase)")
        }
    }
}
