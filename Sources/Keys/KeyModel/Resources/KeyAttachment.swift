/// A resource that is created in one entry with its key. Its kind has the trait `attachedToKey`.
package struct KeyAttachment: Hashable, Sendable {
    package let kind: ResourceKindNumber
    package let body: [UInt8]

    package init(kind: ResourceKindNumber, body: [UInt8]) {
        self.kind = kind
        self.body = body
    }
}

extension ResourceID {
    /// The id of what is attached to a key.
    package init(kind: ResourceKindNumber, attachedTo key: KeyID, of tenant: TenantName) {
        self.init(kind: kind, tenant: tenant, name: key.description)
    }
}

extension KeyCommand.CreateKey {
    /// The puts that the attachments stand for.
    package var resourceChanges: [ResourceChange] {
        attachments.map { attachment in
            let resourceID = ResourceID(kind: attachment.kind, attachedTo: id, of: name.tenant)
            return .put(Resource(resourceID, body: attachment.body), expectedGeneration: 0)
        }
    }
}
