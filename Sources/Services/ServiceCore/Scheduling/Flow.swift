/// Whose turn a call waits for.
package enum Flow: Hashable, Sendable {
    /// A hash of placement and tenant.
    case tenant(Int)
    /// A hash of a principal that is not known to be allowed in the tenant it names. Such a flow narrows no window.
    case principal(Int)

    /// The flow of the tenant in a key's name, or in `placement/tenant`. The name is not checked.
    package init(ofKey name: String) {
        var name = name
        var hasher = Hasher()
        name.withUTF8 { bytes in
            let slash = UInt8(ascii: "/")
            let end = bytes.firstIndex(of: slash).flatMap { bytes[($0 + 1)...].firstIndex(of: slash) } ?? bytes.count
            hasher.combine(bytes: UnsafeRawBufferPointer(start: bytes.baseAddress, count: end))
        }
        self = .tenant(hasher.finalize())
    }
}
