import KeyModel
import TTLV

/// A Template object of KMIP 1.x: attributes that requests for new objects include by its Name.
struct StoredTemplate: Sendable {
    /// Each one takes a search.
    private static let maximumPerRequest = 8

    /// What objects get from the template.
    let attributes: [Attribute]
    /// A Name inside a Template names the template itself.
    let names: [Attribute]
    private let item: TTLVItem

    /// `now` is in seconds since 1970.
    init(registering item: TTLVItem, in version: KMIPVersion, now: Int64) throws {
        try self.init(item, in: version)
        _ = try Template(attributes, for: .symmetricKey, .registeredKey, in: version, now: now)
    }

    /// Nil for another type of object.
    init?(_ object: ManagedObject, in version: KMIPVersion) throws {
        guard object.objectType == .template,
            let own = object.instances(of: AttributeName(.template), in: version).first
        else { return nil }
        try self.init(own.content, in: version)
    }

    private init(_ item: TTLVItem, in version: KMIPVersion) throws {
        try item.allowOnly([.attribute])
        let all = try Attribute.all(within: item, in: version)
        self.item = item
        attributes = all.filter { $0.name.tag != .name }
        names = all.filter { $0.name.tag == .name }
    }

    /// The contents as an attribute of the object, so that using a template releases nothing.
    var attribute: Attribute { Attribute(AttributeName(.template), item.value) }

    /// The payload with the attributes of the templates that it names in place of their Names. A later template
    /// overrides an earlier one, and the request's own attributes override all.
    static func expand(_ payload: TTLVItem, in version: KMIPVersion, find: (String) async throws -> StoredTemplate)
        async throws -> TTLVItem
    {
        var fields = try payload.children()
        var count = 0
        for (place, field) in fields.enumerated() where Template.Field.all.contains(where: { $0.old == field.tag }) {
            let names = try field.all(.name).map { try $0.required(.nameValue).text() }
            guard !names.isEmpty else { continue }
            count += names.count
            guard count <= maximumPerRequest else {
                throw KMIPFailure(.invalidField, "a request names at most \(maximumPerRequest) templates")
            }
            try field.allowOnly([.name, .attribute])
            var merged: [Attribute] = []
            for name in names {
                merged = Template.merge(common: merged, own: try await find(name).attributes, in: version)
            }
            merged = Template.merge(common: merged, own: try Attribute.all(within: field, in: version), in: version)
            fields[place] = .structure(field.tag, merged.map { $0.item(in: version) })
        }
        return TTLVItem(payload.tag, .structure(fields))
    }
}
