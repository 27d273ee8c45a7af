import Bytes
import KeyCrypto

/// The public keys with which a replica signs its heads, as an auditor keeps them.
package struct HeadKey: Hashable, Sendable, Codable {
    package var node: String
    package var replica: UInt64
    /// Two SubjectPublicKeyInfos in hexadecimal digits: Ed25519, then ML-DSA-65.
    package var publicKeys: String

    package init(node: String, replica: UInt64, publicKeys: [UInt8]) {
        self.node = node
        self.replica = replica
        self.publicKeys = Hexadecimal.encode(publicKeys)
    }
}

/// A head from the log of a placement, as an auditor keeps it.
package struct SignedHead: Hashable, Sendable, Codable {
    package var statement: String
    /// In hexadecimal digits: Ed25519, then ML-DSA-65.
    package var signature: String
    /// Whether the replica held the placement when the head was saved. A former holder gives out no records.
    package var isHolder: Bool

    package init(statement: String, signature: [UInt8], isHolder: Bool) {
        self.statement = statement
        self.signature = Hexadecimal.encode(signature)
        self.isHolder = isHolder
    }

    /// The statement, if the replica that it names has signed it.
    package func verified(by keys: [HeadKey]) throws(EvidenceError) -> HeadStatement {
        guard let head = HeadStatement(text: statement) else { throw EvidenceError("a head does not have format 1") }
        let name = "head \(head.number) of node \(head.node)"
        let known = Set(keys.filter { $0.replica == head.replica && $0.node == head.node }.map(\.publicKeys))
        guard let key = known.first else { throw EvidenceError("there is no key for \(name)") }
        guard known.count == 1 else { throw EvidenceError("there are different keys for \(name)") }
        guard let key = Hexadecimal.decode(key), let signature = Hexadecimal.decode(signature),
            HybridSignature.isValid(signature, of: Array(statement.utf8), purpose: HeadStatement.purpose, by: key)
        else { throw EvidenceError("the signature of \(name) is not valid") }
        return head
    }
}

/// Why heads, keys or records cannot be examined at all, in one sentence.
package struct EvidenceError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
