import KeyModel
import KeyOperations
import TTLV

/// What Locate searches for. An object must meet every condition.
struct LocateRequest: Sendable {
    private enum Condition: Sendable {
        case equals(TTLVItem)
        /// The standard lets a request leave out fields of a Structure.
        case hasFields([TTLVItem])
        /// The standard compares a usage mask by the bits that the request has set.
        case hasBits(Int32)
        /// The standard makes a range of a date that the request has twice.
        case within(ClosedRange<Int64>)

        func isMet(byOneOf instances: [Attribute]) -> Bool {
            // The standard counts a date that an object lacks as the latest possible one.
            if instances.isEmpty, case .within(let range) = self { return range.contains(.max) }
            return instances.contains { isMet(by: $0.content) }
        }

        private func isMet(by item: TTLVItem) -> Bool {
            switch (self, item.value) {
            case (.equals(let wanted), _): wanted == item
            case (.hasFields(let wanted), .structure(let fields)): wanted.allSatisfy(fields.contains)
            case (.hasBits(let wanted), .integer(let mask)): mask & wanted == wanted
            case (.within(let range), .dateTime(let date)): range.contains(date)
            default: false
            }
        }
    }

    /// Each condition is tried on every object of the tenant.
    private static let maximumConditions = 128
    private static let onlineStorage: Int32 = 1

    private let version: KMIPVersion
    private var conditions: [(name: AttributeName, condition: Condition)] = []
    /// One Name Value of the request, by which the service can use its index.
    private var name: [UInt8]?
    private let offset: Int
    private let maximumItems: Int
    /// False if the request asks only for archived or destroyed objects, or for a value that is too long to be stored.
    private var canMatch: Bool

    /// Offset Items is a field of KMIP 1.3, but libkmip sends it in 1.0 too, and pages for ever if it is ignored.
    init(_ payload: TTLVItem, in version: KMIPVersion) throws {
        guard try payload.optional(.objectGroupMember) == nil else {
            throw KMIPFailure.unsupported("Object Group Member", instead: "locate by Object Group alone")
        }
        let containers: [TTLVTag] = version < .v20 ? [.attribute, .templateAttribute] : [.attributes]
        try payload.allowOnly([.maximumItems, .offsetItems, .storageStatusMask] + containers)
        self.version = version
        offset = Int(try payload.optional(.offsetItems)?.integer() ?? 0)
        maximumItems = Int(try payload.optional(.maximumItems)?.integer() ?? .max)
        let storage = try payload.optional(.storageStatusMask)?.integer() ?? 0
        canMatch = storage == 0 || storage & Self.onlineStorage != 0
        guard offset >= 0, maximumItems >= 0 else {
            throw KMIPFailure(.invalidField, "Offset Items or Maximum Items is negative")
        }
        var attributes = try Attribute.all(within: payload, in: version)
        // FortiGate puts its conditions into a Template-Attribute, which the standard does not have here.
        if let template = try payload.optional(.templateAttribute) {
            try template.allowOnly([.attribute])
            attributes += try Attribute.all(within: template, in: version)
        }
        guard attributes.count <= Self.maximumConditions else {
            throw KMIPFailure(.invalidField, "Locate accepts at most \(Self.maximumConditions) attributes")
        }
        for attribute in attributes { try add(attribute, of: attributes) }
    }

    private mutating func add(_ attribute: Attribute, of all: [Attribute]) throws {
        // Digests are not stored, and an empty list would claim that no such key exists.
        guard attribute.name.tag != .digest else {
            throw KMIPFailure.unsupported("locating by Digest", instead: "locate by Name or by another attribute")
        }
        // Comparing a long value with every object would be costly. The factor leaves room for tags and lengths.
        if attribute.content.encodedSize > 2 * KeyAttribute.maximumBytes { canMatch = false }
        var condition = Condition.equals(attribute.content)
        switch attribute.value {
        case .structure(let fields) where attribute.name.tag != nil:
            guard !fields.isEmpty, fields.count <= Self.maximumConditions else {
                throw KMIPFailure(.invalidField, "the value of \(attribute.name) has no fields, or too many")
            }
            condition = .hasFields(fields)
            if attribute.name.tag == .name, let text = try attribute.read({ try $0.optional(.nameValue)?.text() }) {
                name = Array(text.utf8)
            }
        case .integer(let mask) where attribute.name.tag == .cryptographicUsageMask: condition = .hasBits(mask)
        case .dateTime(let date) where attribute.name.isStandardDate:
            let dates = all.filter { $0.name == attribute.name }.compactMap { try? $0.content.dateTime() }.sorted()
            condition = .within(dates.count == 2 ? dates[0]...dates[1] : date...date)
        default: break
        }
        conditions.append((attribute.name, condition))
    }

    /// Whether the answer has Located Items.
    var countsAll: Bool { version >= .v13 }

    /// `limit` is the most identifiers that the answer has room for.
    func query(limit: Int) -> ObjectQuery {
        var query = ObjectQuery(name: name, offset: offset, limit: min(maximumItems, limit), countsAll: countsAll) {
            object in
            canMatch && object.exists(in: version)
                && conditions.allSatisfy { name, condition in
                    condition.isMet(byOneOf: object.instances(of: name, in: version))
                }
        }
        query.readsFreshness = conditions.contains { $0.name.tag == .fresh }
        return query
    }
}
