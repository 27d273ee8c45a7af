import KeyModel
import KeyOperations
import TTLV

/// The attributes that a client asks for in a new object.
struct Template: Sendable {
    /// The Structure that holds a template, by its tags in KMIP 1.x and in 2.0.
    struct Field {
        static let object = Field(old: .templateAttribute, new: .attributes)
        static let common = Field(old: .commonTemplateAttribute, new: .commonAttributes)
        static let privateKey = Field(old: .privateKeyTemplateAttribute, new: .privateKeyAttributes)
        static let publicKey = Field(old: .publicKeyTemplateAttribute, new: .publicKeyAttributes)

        static let all = [object, common, privateKey, publicKey]

        let old: TTLVTag
        let new: TTLVTag

        func tag(in version: KMIPVersion) -> TTLVTag { version < .v20 ? old : new }

        /// The attributes in this field of a payload; none if the payload lacks it.
        func attributes(of payload: TTLVItem, in version: KMIPVersion) throws -> [Attribute] {
            guard let item = try payload.optional(tag(in: version)) else { return [] }
            guard version < .v20 else { return try item.children().map { try Attribute($0, in: version) } }
            try item.allowOnly([.attribute])
            return try Attribute.all(within: item, in: version)
        }
    }

    /// The service has the exact limit. This one keeps the work on a request small before the service sees it.
    private static let maximumAttributes = 256

    private(set) var algorithm: KMIPAlgorithm?
    private(set) var bits: Int?
    private(set) var usageMask: UsageMask?
    private var isSensitive: Bool?
    private var isExtractable: Bool?
    private(set) var isActive = false
    private(set) var dates = ObjectDates()
    private var stored: [KeyAttribute] = []
    private let type: KMIPObjectType
    private let source: Source

    /// Where the bytes of a new object come from.
    enum Source {
        case generated
        case registeredKey
        /// The server only keeps them, so it also keeps what the client says of their algorithm and length.
        case registeredBytes
    }

    /// `now` is in seconds since 1970.
    init(_ attributes: [Attribute], for type: KMIPObjectType, _ source: Source, in version: KMIPVersion, now: Int64)
        throws
    {
        self.type = type
        self.source = source
        guard attributes.count <= Self.maximumAttributes else {
            throw KMIPFailure(.invalidField, "the template has more attributes than an object can store")
        }
        var singles: [AttributeName: TTLVItem] = [:]
        for attribute in attributes {
            let rule = attribute.name.rule(in: version)
            if Self.isSingle(rule), let earlier = singles.updateValue(attribute.content, forKey: attribute.name) {
                guard earlier != attribute.content else { continue }
                throw KMIPFailure(.invalidField, "the request has two different values of \(attribute.name)")
            }
            switch rule {
            case .stored: try store(attribute, from: version)
            case .fixed:
                try fix(attribute)
                let describesMaterial = [.cryptographicAlgorithm, .cryptographicLength].contains(attribute.name.tag)
                let isServed = attribute.content == .boolean(.fresh, false)
                if isServed || source == .registeredBytes && describesMaterial { try store(attribute, from: version) }
            case .origin:
                guard source != .generated || attribute.name.tag == .originalCreationDate else {
                    throw attribute.name.unchangeable
                }
                try store(attribute, from: version)
            case .date where try attribute.activates(at: now):
                try store(attribute, from: version)
                isActive = true
            case .date(let kind): dates[kind] = try attribute.milliseconds()
            case .readOnly:
                guard attribute.content == .enumeration(type) else { throw attribute.name.unchangeable }
            case .unsupported: throw attribute.name.unsupported
            }
        }
    }

    /// Both lists together. The `own` attributes replace the common ones that can have only one value.
    static func merge(common: [Attribute], own: [Attribute], in version: KMIPVersion) -> [Attribute] {
        let replaced = Set(own.map(\.name).filter { isSingle($0.rule(in: version)) })
        return common.filter { !replaced.contains($0.name) } + own
    }

    private static func isSingle(_ rule: AttributeName.Rule) -> Bool {
        if case .stored(let isSingle) = rule { isSingle } else { true }
    }

    /// Adds an attribute that the object keeps as it is.
    mutating func store(_ attribute: Attribute, from version: KMIPVersion) throws {
        let new = try attribute.stored(from: version)
        try stored.requireNameIsNew(new)
        stored.add(new, toHalfOfPair: type == .privateKey || type == .publicKey)
    }

    private mutating func fix(_ attribute: Attribute) throws {
        switch attribute.content.tag {
        case .cryptographicAlgorithm: algorithm = try attribute.read { try $0.enumeration(as: KMIPAlgorithm.self) }
        case .cryptographicLength: bits = Int(try attribute.read { try $0.integer() })
        case .cryptographicUsageMask:
            usageMask = UsageMask(rawValue: UInt32(bitPattern: try attribute.read { try $0.integer() }))
        case .sensitive: isSensitive = try attribute.read { try $0.boolean() }
        case .fresh: _ = try attribute.read { try $0.boolean() }
        default: isExtractable = try attribute.read { try $0.boolean() }
        }
    }

    /// Refuses a template without an algorithm, or with another than the one that its kind of object has.
    func requireAlgorithm(_ supported: KMIPAlgorithm, named name: String) throws {
        guard let algorithm else { throw KMIPFailure(.missingData, "the request has no Cryptographic Algorithm") }
        guard algorithm == supported else {
            throw KMIPFailure.unsupported("this Cryptographic Algorithm", instead: "use \(name)")
        }
    }

    /// The length of a key that is to be generated.
    func requiredBits() throws -> Int {
        guard let bits else { throw KMIPFailure(.missingData, "the request has no Cryptographic Length") }
        return bits
    }

    /// What the service takes.
    func settings(defaultMask: UsageMask, for caller: KMIPCaller) -> ObjectTemplate {
        let isKeptIn = isSensitive == true || isExtractable == false
        // A caller that gets no material is refused for Extractable, whatever else it asks for.
        let isRequired = isExtractable == true && !(isKeptIn && caller.isReleasable)
        var settings = ObjectTemplate(
            usageMask: usageMask ?? defaultMask, attributes: stored, isActive: isActive,
            release: isRequired ? .required : isKeptIn ? .refused : .asBound)
        settings.dates = dates
        // PyKMIP's client names each object that it registers after its type, unless its user gives a Name.
        let defaultName = source == .generated ? nil : Array(type.name.utf8)
        settings.defaultName = stored.first { $0.isObjectName && $0.value == defaultName }
        return settings
    }
}
