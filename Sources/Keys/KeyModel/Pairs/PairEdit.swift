/// A change of a key pair's attributes. Nil leaves a value as it is.
package struct PairEdit: Hashable, Sendable {
    /// An empty label stands for the key's name.
    package var label: [UInt8]?
    package var subject: [UInt8]?
    /// An empty id stands for the key's own id. The id has a row of its own.
    package var objectID: [UInt8]?
    /// Whether the token shows the public key of the primary version.
    package var showsPublicKey: Bool?

    package init() {}

    /// The key's attributes after the change. Throws `invalidRequest` for what their restrictions forbid.
    package func applied(to key: Key, in rows: inout some LabelRows) throws(KMSError) -> PairAttributes {
        try PairAttributes.check(label: label, subject: subject)
        var attributes = rows.attributes(of: key)
        if attributes.restrictions.contains(.unmodifiable), label != nil || subject != nil || objectID != nil {
            throw KMSError(.invalidRequest, "\(key.name) was created as not modifiable: create another key")
        }
        if attributes.restrictions.contains(.lastingPublicKey), showsPublicKey == false {
            throw KMSError(
                .invalidRequest, "the public key of \(key.name) was created as not destroyable: destroy the private key"
            )
        }
        if let label {
            attributes.label = label.isEmpty ? Array(key.name.key.utf8) : label
        } else if !attributes.label.isEmpty {
            // Each put claims its label anew, and the stored one may have passed to another key.
            attributes.label = rows.label(of: key)
        }
        attributes.subject = subject ?? attributes.subject
        if let showsPublicKey {
            attributes.versionWithoutPublicKey = showsPublicKey ? 0 : key.primaryVersion?.createdAt ?? 0
        }
        return attributes
    }
}
