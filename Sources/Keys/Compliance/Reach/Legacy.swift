/// Something that one caller has or has handed on, and that works without that caller's name and certificate.
package struct Legacy: Sendable {
    /// What the caller has left.
    package enum Kind: CaseIterable, Sendable {
        /// The caller's signing key or decryption key.
        case approver, custodian
        /// What the caller has made for others.
        case credential, binding, grant
    }

    let kind: Kind
    /// The caller's SPIFFE id.
    let caller: String
    /// Nil if it does not end by itself.
    let end: Int64?

    package init(_ kind: Kind, of caller: String, until end: Int64? = nil) {
        self.kind = kind
        self.caller = caller
        self.end = end
    }
}
