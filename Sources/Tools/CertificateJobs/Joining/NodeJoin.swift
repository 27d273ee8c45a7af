package import Addressing
import Administration
import Enrollment
import Files
package import Identity
import ProgramSupport
import Topology

/// Exchanges a join token for a node's certificate, unless the node has joined already.
package struct NodeJoin {
    private let directory: IdentityDirectory
    /// A path, or `-` for standard input.
    private let tokenFile: String
    /// Nil for the one that the token names.
    private let signer: HostPort?
    /// Whether a node that has an identity gets a new key.
    private let replaces: Bool

    package init(into directory: IdentityDirectory, tokenFile: String, signer: HostPort?, replaces: Bool) {
        self.directory = directory
        self.tokenFile = tokenFile
        self.signer = signer
        self.replaces = replaces
    }

    /// Returns why the identity has stayed as it was, or nil if the node has joined now.
    package func run() async throws -> String? {
        let token: JoinToken
        do {
            token = try readToken()
        } catch let problem as LocatedError where !replaces && tokenFile != "-" {
            return try keep(despite: problem)
        }
        if let present = try? directory.summary().identity, present != token.identity {
            throw LocatedError(
                directory.path, "contains the identity \(present), but the token is for \(token.identity)")
        }
        guard replaces || !directory.isValid(as: token.identity) else {
            return "the node has already joined; use --replace to generate a new key"
        }
        try directory.checkMayChange()
        guard replaces || !TextFile.exists(directory.keyPath) || TextFile.exists(directory.pendingKeyPath) else {
            throw LocatedError(directory.keyPath, "the file exists and is not overwritten without --replace")
        }
        try await SignerClient(signer ?? token.signer, for: directory).join(with: token)
        return nil
    }

    private func readToken() throws -> JoinToken {
        if tokenFile != "-" { try SecretFileOption.require(tokenFile, of: "--token-file") }
        let path = tokenFile == "-" ? "standard input" : tokenFile
        let text =
            tokenFile == "-"
            ? try TextFile.decode(Input.read(), source: path, droppingMark: true)
            : try TextFile.read(path, limit: CertificateFile.limit, droppingMark: true)
        return try JoinToken(parsing: text, source: path)
    }

    /// Succeeds without a token if the directory holds a node's valid identity. A pod runs this command before each
    /// start, long after its spent token was removed or blanked.
    private func keep(despite problem: LocatedError) throws -> String {
        let advice = "get a token with 'claviger node add'"
        guard TextFile.exists(directory.certificatePath) else {
            throw CommandFailure("\(problem); \(directory.path) has not joined yet, so \(advice)")
        }
        guard let identity = try directory.summary().identity, identity.nodeName != nil else {
            throw CommandFailure(
                "\(problem); \(directory.path) contains no node identity, so specify another directory")
        }
        do {
            _ = try IdentityMaterial(reading: directory).check(expecting: identity)
        } catch {
            throw CommandFailure("\(error); \(advice) and join with --replace (\(problem))")
        }
        if TextFile.exists(tokenFile) { Console.complain("warning: \(problem)") }
        return "the node has already joined, and requires no token"
    }
}
