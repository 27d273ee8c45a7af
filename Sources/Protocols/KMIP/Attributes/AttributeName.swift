import KeyModel
import TTLV

/// The name of an attribute, in the form of KMIP 1.x. Names are compared as bytes.
///
/// KMIP 2.0 names a standard attribute by its tag, and any other by a vendor and a name. Those two are joined by a
/// hyphen, which no vendor may contain. The vendor `x` therefore gives the custom attributes of KMIP 1.x.
struct AttributeName: Sendable {
    /// What a client may do with an attribute.
    enum Rule {
        /// It is stored without effect, and can be changed.
        case stored(isSingle: Bool)
        /// A template can set it, and nothing can change it.
        case fixed
        /// Only the server sets it.
        case readOnly
        /// It says where a registered object has come from. A client can set it once.
        case origin
        /// A date that changes what the key does.
        case date(ObjectDates.Kind)
        /// It is not stored, because a client could take it for a restriction that something enforces.
        case unsupported
    }

    private static let separator = UInt8(ascii: "-")
    private static let clientVendor = "x"
    /// The standard keeps this vendor for attributes that the server sets.
    private static let serverVendor = "y"

    let text: String
    /// Nil unless the standard has this name.
    let tag: TTLVTag?

    init(_ text: String) {
        self.text = text
        tag = TTLVTag(name: text)
    }

    init(_ tag: TTLVTag) {
        text = tag.description
        self.tag = tag
    }

    /// Reads an Attribute Name of KMIP 1.x, or an Attribute Reference or a vendor's Attribute of KMIP 2.0.
    init(_ item: TTLVItem, in version: KMIPVersion) throws {
        if version < .v20 {
            self.init(try item.text())
        } else if case .enumeration(let number) = item.value {
            self.init(TTLVTag(number: number))
        } else {
            let vendor = try item.required(.vendorIdentification).text()
            guard Self.isVendor(vendor.utf8) else {
                throw KMIPFailure(.invalidField, "a Vendor Identification has only letters, digits, _ and .")
            }
            self.init("\(vendor)-\(try item.required(.attributeName).text())")
        }
    }

    private static func isVendor(_ bytes: some Collection<UInt8>) -> Bool {
        !bytes.isEmpty
            && bytes.map { Character(Unicode.Scalar($0)) }.allSatisfy {
                $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_" || $0 == ".")
            }
    }

    /// Nil for a standard attribute, and for a name that no version allows.
    private var parts: (vendor: String, name: String)? {
        guard tag == nil, let hyphen = text.utf8.firstIndex(of: Self.separator) else { return nil }
        let vendor = text.utf8[..<hyphen]
        guard Self.isVendor(vendor) else { return nil }
        return (
            String(decoding: vendor, as: UTF8.self), String(decoding: text.utf8[hyphen...].dropFirst(), as: UTF8.self)
        )
    }

    /// Whether this is one of the standard's dates, such as Activation Date.
    var isStandardDate: Bool { tag != nil && text.hasSuffix(" Date") }

    /// Whether a message of the version can name the attribute.
    func exists(in version: KMIPVersion) -> Bool {
        if let tag { return tag.exists(in: version) }
        guard let vendor = parts?.vendor else { return false }
        return version >= .v20 || vendor == Self.clientVendor
    }

    /// What a client of the version may do with the attribute.
    func rule(in version: KMIPVersion) -> Rule {
        guard let tag else {
            return exists(in: version) && parts?.vendor != Self.serverVendor ? .stored(isSingle: false) : .unsupported
        }
        if let kind = ObjectDates.Kind(rawValue: text) { return .date(kind) }
        switch tag {
        case .name, .objectGroup, .applicationSpecificInformation, .alternativeName, .cryptographicParameters, .link,
            .keyValueLocation:
            return .stored(isSingle: false)
        case .contactInformation, .operationPolicyName, .description, .comment: return .stored(isSingle: true)
        case .cryptographicAlgorithm, .cryptographicLength, .cryptographicUsageMask, .sensitive, .extractable, .fresh:
            return .fixed
        case .uniqueIdentifier, .objectType, .state, .initialDate, .lastChangeDate, .compromiseDate, .digest,
            .alwaysSensitive, .neverExtractable, .compromiseOccurrenceDate, .revocationReason, .leaseTime,
            .keyValuePresent, .destroyDate:
            return .readOnly
        case .originalCreationDate, .randomNumberGenerator: return .origin
        default: return .unsupported
        }
    }

    /// The Vendor Identification and Attribute Name of KMIP 2.0.
    var vendorFields: [TTLVItem?] {
        [parts.map { .text(.vendorIdentification, $0.vendor) }, parts.map { .text(.attributeName, $0.name) }]
    }

    /// The name as Get Attribute List gives it.
    func reference(in version: KMIPVersion) -> TTLVItem {
        guard version >= .v20 else { return .text(.attributeName, text) }
        guard let tag else { return .structure(.attributeReference, vendorFields) }
        return TTLVItem(.attributeReference, .enumeration(tag.number))
    }

    /// The failure for a client that sets an attribute whose rule is `unsupported`.
    var unsupported: KMIPFailure {
        .unsupported(
            "the attribute \(self)", instead: "leave it out, or store its value in an x- attribute")
    }

    /// The failure for a client that changes what it may not.
    var unchangeable: KMIPFailure { KMIPFailure(.permissionDenied, "a client cannot change \(self)") }
}

extension AttributeName: Hashable, CustomStringConvertible {
    static func == (left: Self, right: Self) -> Bool { left.text.utf8.elementsEqual(right.text.utf8) }

    func hash(into hasher: inout Hasher) { hasher.combine(text) }

    /// The name for messages. It is short and printable, because it comes from the client.
    var description: String {
        String(
            decoding: text.utf8.prefix(64).map { (0x20..<0x7f).contains($0) ? $0 : UInt8(ascii: "?") }, as: UTF8.self)
    }
}
