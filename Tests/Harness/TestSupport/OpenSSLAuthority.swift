import FoundationEssentials

/// Certificates as others make them: by `openssl`, with a root, an issuing authority below it, and ids of keys that are
/// no hashes.
package struct OpenSSLAuthority: Sendable {
    private let folder: TemporaryFolder
    package var directory: String { folder.path }

    package static let p256 = ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"]
    private static let authority = "basicConstraints = critical, CA:TRUE\nkeyUsage = critical, keyCertSign\n"

    package init() throws {
        folder = try TemporaryFolder()
        try write("[req]\ndistinguished_name = name\nprompt = no\n[name]\nCN = test\n", to: "request.cnf")
        try make("root", by: nil, Self.authority + "subjectKeyIdentifier = 0102030405\n")
        try make("issuing", by: "root", Self.authority + "subjectKeyIdentifier = 0607080910\n")
    }

    /// Makes `NAME.pem` and `NAME-key.pem`, signed by itself or by another one.
    package func make(
        _ name: String, by issuer: String?, _ extensions: String, key: [String] = p256, days: Int = 30
    ) throws {
        try write(extensions + "authorityKeyIdentifier = keyid\n", to: "\(name).ext")
        try run(
            ["req", "-new", "-config", "request.cnf", "-subj", "/CN=\(name)", "-newkey"] + key + [
                "-nodes", "-keyout", "\(name)-key.pem", "-out", "\(name).csr",
            ])
        let signer =
            issuer.map { ["-CA", "\($0).pem", "-CAkey", "\($0)-key.pem"] } ?? ["-signkey", "\(name)-key.pem"]
        try run(
            [
                "x509", "-req", "-in", "\(name).csr", "-extfile", "\(name).ext", "-days", "\(days)", "-out",
                "\(name).pem",
            ]
                + signer)
    }

    /// An identity directory of the issuing authority.
    ///
    /// - Parameters:
    ///   - names: the subject alternative names, as `URI:spiffe://…, DNS:a.example`.
    ///   - chain: what follows the certificate in `cert.pem`.
    ///   - trusted: what stands in `ca.pem`.
    package func identity(
        _ names: String, chain: [String] = ["issuing"], trusted: [String] = ["root"], key: [String] = p256,
        days: Int = 30, usage: String = "serverAuth, clientAuth"
    ) throws -> String {
        let name = "leaf\(UInt32.random(in: 0 ... .max))"
        try make(
            name, by: "issuing",
            """
            basicConstraints = critical, CA:FALSE
            keyUsage = critical, digitalSignature
            extendedKeyUsage = \(usage)
            subjectAltName = \(names)

            """, key: key, days: days)
        let identity = "\(directory)/\(name)"
        try FileManager.default.createDirectory(atPath: identity, withIntermediateDirectories: true)
        try write(try ([name] + chain).map { try read("\($0).pem") }.joined(), to: "\(name)/cert.pem")
        try write(try trusted.map { try read("\($0).pem") }.joined(), to: "\(name)/ca.pem")
        try write(try read("\(name)-key.pem"), to: "\(name)/key.pem")
        return identity
    }

    /// The text of a file of the directory.
    package func read(_ file: String) throws -> String {
        try String(contentsOfFile: "\(directory)/\(file)", encoding: .utf8)
    }

    /// Writes a file of the directory.
    package func write(_ text: String, to file: String) throws {
        try text.write(toFile: "\(directory)/\(file)", atomically: true, encoding: .utf8)
    }

    /// Runs `openssl` in the directory; throws what it says if it fails.
    @discardableResult
    package func run(_ arguments: [String]) throws -> String {
        let end = try runProgram("/usr/bin/env", ["-C", directory, "openssl"] + arguments)
        guard end.code == 0 else { throw TestFailure("openssl \(arguments): \(end)") }
        return end.text
    }

    /// Removes the directory, which is there until then.
    package func remove() throws { try FileManager.default.removeItem(atPath: directory) }
}
