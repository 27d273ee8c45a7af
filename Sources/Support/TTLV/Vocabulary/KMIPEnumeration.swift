/// The values of one of KMIP's enumerations, with their numbers on the wire.
package protocol KMIPEnumeration: RawRepresentable<UInt32>, CaseIterable, Hashable, Sendable {
    /// The tag of an item that has such a value.
    static var tag: TTLVTag { get }
    /// The first version that has the value.
    var introduced: KMIPVersion { get }
}

extension KMIPEnumeration {
    package var introduced: KMIPVersion { Self.tag.introduced ?? .v10 }
}
