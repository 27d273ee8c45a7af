import KeyModel
import TTLV

/// What Add Attribute, Modify Attribute or Delete Attribute asks for.
struct AttributeChange: Sendable {
    /// Which instances of an attribute a request means.
    private enum Selection: Sendable {
        /// KMIP 1.x counts the instances.
        case index(UInt32)
        /// KMIP 2.0 names the Current Attribute.
        case value(Attribute)
        /// KMIP 2.0 without a Current Attribute.
        case all
    }

    private enum Kind: Sendable {
        case add(Attribute)
        case modify(Selection, to: Attribute)
        case delete(Selection)
    }

    private let name: AttributeName
    private let kind: Kind
    private let version: KMIPVersion

    static func add(_ payload: TTLVItem, in version: KMIPVersion) throws -> Self {
        try payload.allowOnly([.uniqueIdentifier, version < .v20 ? .attribute : .newAttribute])
        let new = try newAttribute(of: payload, in: version)
        guard new.index == 0 else {
            throw KMIPFailure(.invalidField, "the server chooses the Attribute Index of a new attribute: leave it out")
        }
        return Self(name: new.name, kind: .add(new), version: version)
    }

    static func modify(_ payload: TTLVItem, in version: KMIPVersion) throws -> Self {
        try payload.allowOnly(
            [.uniqueIdentifier] + (version < .v20 ? [.attribute] : [.currentAttribute, .newAttribute]))
        let new = try newAttribute(of: payload, in: version)
        var selection = version < .v20 ? Selection.index(new.index) : .all
        if let current = try payload.optional(.currentAttribute).map({ try attribute(wrappedIn: $0) }) {
            guard current.name == new.name else {
                throw KMIPFailure(.invalidField, "Current Attribute and New Attribute are different attributes")
            }
            selection = .value(current)
        }
        return Self(name: new.name, kind: .modify(selection, to: new), version: version)
    }

    static func delete(_ payload: TTLVItem, in version: KMIPVersion) throws -> Self {
        guard version >= .v20 else {
            try payload.allowOnly([.uniqueIdentifier, .attributeName, .attributeIndex])
            let name = try AttributeName(payload.required(.attributeName), in: version)
            return Self(name: name, kind: .delete(.index(try Attribute.index(in: payload))), version: version)
        }
        try payload.allowOnly([.uniqueIdentifier, .currentAttribute, .attributeReference])
        if let current = try payload.optional(.currentAttribute).map({ try attribute(wrappedIn: $0) }) {
            return Self(name: current.name, kind: .delete(.value(current)), version: version)
        }
        let name = try AttributeName(payload.required(.attributeReference), in: version)
        return Self(name: name, kind: .delete(.all), version: version)
    }

    private static func newAttribute(of payload: TTLVItem, in version: KMIPVersion) throws -> Attribute {
        guard version < .v20 else { return try attribute(wrappedIn: payload.required(.newAttribute)) }
        return try Attribute(payload.required(.attribute), in: version)
    }

    private static func attribute(wrappedIn item: TTLVItem) throws -> Attribute {
        let children = try item.children()
        guard children.count == 1 else { throw KMIPFailure(.invalidMessage, "\(item.tag) must have one attribute") }
        return try Attribute(children[0], in: .v20)
    }

    /// The date that the request sets, if it does. That is no change of attributes, but one of what the key does.
    var date: (kind: ObjectDates.Kind, attribute: Attribute)? {
        guard case .date(let which) = name.rule(in: version) else { return nil }
        switch kind {
        case .add(let new), .modify(_, let new): return (which, new)
        case .delete: return nil
        }
    }

    /// Refuses to add an attribute of which the object has its one instance.
    func requireRoom(in object: ManagedObject) throws {
        guard case .add = kind, !object.instances(of: name, in: version).isEmpty else { return }
        throw KMIPFailure(
            .illegalOperation, inVersion2: .attributeSingleValued,
            "the object has its one \(name) already: use Modify Attribute")
    }

    /// Changes an object's stored attributes, and returns the instance that KMIP 1.x repeats in its answer.
    func apply(to attributes: inout [KeyAttribute], of object: ManagedObject) throws -> Attribute? {
        let isSingle = try requireChangeable(in: object)
        switch kind {
        case .add(let new):
            if isSingle { try requireRoom(in: object) }
            let stored = try new.stored(from: version)
            try attributes.requireNameIsNew(stored)
            return Attribute(attributes.add(stored, toHalfOfPair: object.link != nil))
        case .modify(let selection, let new):
            let positions = try positions(of: selection, in: attributes, ifAbsent: .invalidField)
            if case .all = selection, positions.count > 1 {
                throw KMIPFailure(
                    .invalidField, inVersion2: .multiValuedAttribute,
                    "the object has several values of \(name): name one as Current Attribute")
            }
            var stored = try new.stored(from: version)
            stored.index = attributes.remove(at: positions[0]).index
            try attributes.requireNameIsNew(stored)
            attributes.insert(stored, at: positions[0])
            return Attribute(stored)
        case .delete(let selection):
            let positions = try positions(of: selection, in: attributes, ifAbsent: .itemNotFound)
            return positions.reversed().map { attributes.remove(at: $0) }.last.flatMap { Attribute($0) }
        }
    }

    /// Returns whether an object can have only one instance of the attribute.
    private func requireChangeable(in object: ManagedObject) throws -> Bool {
        switch name.rule(in: version) {
        case .stored(let isSingle): return isSingle
        case .origin:
            guard case .add = kind, object.instances(of: name, in: version).isEmpty else { throw name.unchangeable }
            return true
        case .fixed, .readOnly, .date: throw name.unchangeable
        case .unsupported: throw name.unsupported
        }
    }

    /// The places of the selected instances, of which there is at least one.
    private func positions(of selection: Selection, in attributes: [KeyAttribute], ifAbsent reason: KMIPResultReason)
        throws -> [Int]
    {
        let instances = attributes.indices.filter {
            attributes[$0].isNamed(name) && Attribute(attributes[$0])?.exists(in: version) == true
        }
        guard !instances.isEmpty else {
            throw KMIPFailure(reason, inVersion2: .attributeNotFound, "the object has no attribute \(name)")
        }
        let position: Int?
        switch selection {
        case .all: return instances
        case .index(let index): position = instances.first { attributes[$0].index == index }
        case .value(let current): position = instances.first { Attribute(attributes[$0])?.content == current.content }
        }
        guard let position else {
            throw KMIPFailure(
                .itemNotFound, inVersion2: .attributeInstanceNotFound, "the object has no such instance of \(name)")
        }
        return [position]
    }
}
