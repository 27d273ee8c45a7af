/// The values of one of KMIP's enumerations, with their numbers on the wire.
package protocol KMIPEnumeration: RawRepresentable<UInt32>, CaseIterable, Hashable, Sendable {
    /// The tag of an item that has such a value.
    static var tag: TTLVTag { get }
    /// The first version that has the value.
    var introduced: KMIPVersion { get }
}

extension KMIPEnumeration {
    package var introduced: KMIPVersion { Self.tag.introduced ?? .v10 }

    /// The value's name for people, such as "Item Not Found".
    package var name: String {
        var words = ""
        var followsLowercase = false
        for letter in String(describing: self) {
            if letter.isUppercase, followsLowercase { words += " " }
            words += words.isEmpty ? letter.uppercased() : String(letter)
            followsLowercase = letter.isLowercase
        }
        return words
    }
}
