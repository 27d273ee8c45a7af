/// The three bytes that say what an item means. The reader keeps tags that it does not know.
package struct TTLVTag: Hashable, Sendable, CustomStringConvertible {
    package let number: UInt32

    /// Makes a tag of the three lowest bytes of a number.
    package init(number: UInt32) { self.number = number & 0xff_ffff }

    /// Whether the tag is in the range of the specification, which later versions continue.
    package var isStandard: Bool { number >> 16 == 0x42 }
    /// Whether the tag is in the range that vendors define.
    package var isExtension: Bool { number >> 16 == 0x54 }

    /// The first version that has the tag; nil for an extension, and for a tag that KMIP 2.0 does not know.
    package var introduced: KMIPVersion? {
        switch number {
        case 0x420001...0x4200A1: .v10
        case 0x4200A2...0x4200B7: .v11
        case 0x4200B8...0x4200D3: .v12
        case 0x4200D4...0x4200F7: .v13
        case 0x4200F8...0x420124: .v14
        case 0x420125...0x420165 where name != nil: .v20
        default: nil
        }
    }

    /// Whether a message of a version may contain the tag.
    package func exists(in version: KMIPVersion) -> Bool {
        guard let introduced, introduced <= version else { return false }
        return version < .v20 || !Self.removedInVersion2.contains(self)
    }

    package var description: String { name ?? "tag 0x\(String(number, radix: 16, uppercase: true))" }

    private static let removedInVersion2: Set<TTLVTag> = [
        .attributeIndex, .certificateIdentifier, .certificateIssuer, .certificateIssuerAlternativeName,
        .certificateIssuerDistinguishedName, .certificateSubject, .certificateSubjectAlternativeName,
        .certificateSubjectDistinguishedName, .commonTemplateAttribute, .customAttribute, .issuer, .operationPolicyName,
        .privateKeyTemplateAttribute, .publicKeyTemplateAttribute, .serialNumber, .template, .templateAttribute,
    ]
}
