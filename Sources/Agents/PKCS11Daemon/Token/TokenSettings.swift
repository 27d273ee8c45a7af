import Bytes
import Crypto
package import KeyModel
import Sovereignty

/// The PIN that hosts must know. Only its digest is kept, and digests are compared in constant time.
package struct TokenPIN: Sendable {
    /// In bytes.
    package static let lengths = 4...255
    /// In bytes, as libp11 0.4.12 reads a `pin-source`.
    private static let longestInFileOfLibp11 = 31

    private let digest: SHA256.Digest

    /// Nil unless the text is one line of an allowed length. Blanks and line ends at its end do not count.
    package init?(_ text: String) {
        var bytes = Array(text.utf8)
        while let last = bytes.last, " \t\r\n".utf8.contains(last) { bytes.removeLast() }
        guard Self.lengths.contains(bytes.count), bytes.allSatisfy({ $0 >= 0x20 }) else { return nil }
        digest = SHA256.hash(data: bytes)
    }

    /// Why a PIN was refused, for the log. It names the two ways in which libp11 misreads a file with the right PIN.
    static func cause(ofRefusing offered: [UInt8]) -> String {
        if offered.last == UInt8(ascii: "\n") {
            return "the PIN is wrong, and ends in a line break: remove that from the program's PIN file"
        }
        guard offered.count == longestInFileOfLibp11 else { return "the PIN is wrong" }
        return "the PIN is wrong, and may have been cut: OpenSSL and nginx read only \(longestInFileOfLibp11) bytes "
            + "of a PIN file, so choose a PIN that is no longer"
    }

    func accepts(_ offered: [UInt8]) -> Bool { SHA256.hash(data: offered) == digest }
}

/// Which keys a token shows, and under which name.
package struct TokenSettings: Sendable {
    package static let maximumLabelBytes = 32

    /// As `eu/acme`.
    package let tenant: String
    package let label: String
    /// The token shows the keys that match any of these, or all keys if there are none.
    private let patterns: [NamePattern]
    private let showsEd25519: Bool

    package init(
        placement: PlacementName, tenant: TenantName, label: String, patterns: [NamePattern], showsEd25519: Bool
    ) {
        self.tenant = "\(placement)/\(tenant)"
        self.label = label
        self.patterns = patterns
        self.showsEd25519 = showsEd25519
    }

    /// It follows from the tenant, so that the URIs that tools have printed stay valid on every machine.
    var serialNumber: String { Hexadecimal.encode(SHA256.hash(data: Array(tenant.utf8)).prefix(8)) }

    func shows(name: String) -> Bool {
        NameRules.isKeyPart(name) && (patterns.isEmpty || patterns.contains { $0.matches(name) })
    }

    /// The text if the token shows such a name, or else a pattern with the text in place of its stars.
    func shownName(containing text: String) -> String? {
        let filled = patterns.map(\.text).filter { $0.contains("*") }.map { pattern in
            pattern.split(separator: "*", omittingEmptySubsequences: false).joined(separator: text)
        }
        return ([text] + filled).first(where: shows(name:))
    }

    /// What the names of all shown keys begin with, so that a list need not pass the tenant's other keys.
    var commonBeginning: String {
        var beginning = patterns.first?.text.prefix { $0 != "*" } ?? ""
        while !patterns.allSatisfy({ $0.text.hasPrefix(beginning) }) { beginning.removeLast() }
        return String(beginning)
    }

    /// Nil for an algorithm that the token does not show.
    func kind(of algorithm: String) -> PairKind? {
        PairKind.all.first { $0.algorithm.rawValue == algorithm && (showsEd25519 || $0.algorithm != .ed25519) }
    }

    func keyName(_ name: String) -> String { "\(tenant)/\(name)" }

    /// The inverse of `keyName`; nil for a name of another tenant.
    func lastPart(of fullName: String) -> String? {
        fullName.hasPrefix(keyName("")) ? String(fullName.dropFirst(keyName("").count)) : nil
    }
}
