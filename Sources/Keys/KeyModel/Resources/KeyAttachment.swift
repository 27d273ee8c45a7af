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

    /// The name of what is attached to one version of a key.
    package static func name(attachedTo version: KeyVersionNumber, of key: KeyID) -> String { "\(key)/\(version)" }

    /// The key, and the version if any, that the name of an attached resource stands for.
    var attachment: (key: KeyID, version: KeyVersionNumber?)? {
        if let key = KeyID(hexadecimal: name) { return (key, nil) }
        let parts = name.utf8.split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        guard parts.count == 2, let key = KeyID(hexadecimal: parts[0]), let number = UInt32(parts[1]) else {
            return nil
        }
        return (key, KeyVersionNumber(number))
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
