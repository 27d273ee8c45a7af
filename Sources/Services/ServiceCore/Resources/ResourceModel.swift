package import KeyModel

/// The body of one kind of resource, as its service sees it.
package protocol ResourceModel: Sendable {
    /// The name of the kind in `ResourceKind.shipped`.
    static var kindName: String { get }

    /// Nil for bytes that no release has written. Bodies are stored, so every later release must read them.
    init?(body: [UInt8])
    var body: [UInt8] { get }
}

/// A resource with its decoded body.
package struct StoredResource<Model: ResourceModel>: Sendable {
    package let value: Model
    package let resource: Resource

    package init(_ resource: Resource) throws(KMSError) {
        guard let value = Model(body: resource.body) else {
            throw KMSError(.corruption, "the body of a stored \(Model.kindName) cannot be read")
        }
        self.value = value
        self.resource = resource
    }

    package var id: ResourceID { resource.id }
    package var generation: UInt64 { resource.generation }
}

extension ResourceCatalog {
    /// The kind that a model belongs to.
    package func kind<Model: ResourceModel>(of _: Model.Type) throws(KMSError) -> ResourceKind {
        guard let kind = kind(named: Model.kindName) else {
            throw KMSError(.internalError, "\(Model.kindName) is not a kind of resource")
        }
        return kind
    }
}
