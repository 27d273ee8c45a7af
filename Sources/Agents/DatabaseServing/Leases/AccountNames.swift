import Sovereignty

/// Decides which accounts are this program's. It touches no other account, whatever a node asks for.
package struct AccountNames: Sendable {
    static let commonPrefix = "clv_"
    private static let digestLength = 16
    private static let longestName = 63

    package let prefix: String

    /// Nil unless the prefix is `clv_`, 16 hexadecimal digits and `_`. A shorter one would cover foreign accounts.
    package init?(prefix: String) {
        let digest = prefix.utf8.dropFirst(Self.commonPrefix.utf8.count).dropLast()
        guard prefix.utf8.starts(with: Self.commonPrefix.utf8), prefix.utf8.last == UInt8(ascii: "_"),
            digest.count == Self.digestLength, digest.allSatisfy({ "0123456789abcdef".utf8.contains($0) })
        else { return nil }
        self.prefix = prefix
    }

    /// Whether a node could have given this name to the account of a lease.
    package func contains(_ account: String) -> Bool {
        let bytes = account.utf8
        return bytes.starts(with: prefix.utf8) && bytes.count > prefix.utf8.count && bytes.count <= Self.longestName
            && bytes.allSatisfy { NameRules.isLowercaseOrDigit($0) || $0 == UInt8(ascii: "_") }
    }
}
