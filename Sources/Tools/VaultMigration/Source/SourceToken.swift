import Files
import KeyCrypto

/// The token with which the source is read.
package struct SourceToken: Sendable, Redacted {
    /// The most bytes of a token, or of its file.
    private static let limit = 16 * 1024

    let text: String

    /// Takes the token from the first of these that is given: a file, `VAULT_TOKEN`, and `.vault-token` in `home`.
    package init(file: String?, variable: String?, home: String?) throws {
        if let file {
            try self.init(TextFile.read(file, limit: Self.limit, droppingMark: true), from: file)
        } else if let variable {
            try self.init(variable, from: "VAULT_TOKEN")
        } else if let path = home.map({ "\($0)/.vault-token" }), TextFile.exists(path) {
            try self.init(TextFile.read(path, limit: Self.limit, droppingMark: true), from: path)
        } else {
            throw MigrationFailure(
                "there is no token for the source: set VAULT_TOKEN, specify --token-file, or run `vault login`")
        }
    }

    private init(_ content: String, from place: String) throws(MigrationFailure) {
        let words = content.split(whereSeparator: \.isWhitespace)
        guard words.count == 1, let word = words.first, word.utf8.count <= Self.limit,
            word.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { throw MigrationFailure("\(place) must contain exactly one token, in printable ASCII") }
        text = String(word)
    }
}
