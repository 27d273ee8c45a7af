package import KeyModel
import KeyReplication
import ServiceCore

extension Secret: ResourceModel {
    package static var kindName: String { "kv-secret" }
}

extension SecretMetadata: ResourceModel {
    package static var kindName: String { "kv-metadata" }
}

extension SecretSettings: ResourceModel {
    package static var kindName: String { "kv-config" }
}

extension SecretDestruction: ResourceModel {
    package static var kindName: String { "kv-receipt" }
}

extension SecretRule: ResourceModel {
    package static var kindName: String { "kv-rule" }
}

extension SecretSchedule: ResourceModel {
    package static var kindName: String { "kv-schedule" }
}

/// A schedule with the name of its secret.
package struct ScheduledSecret: Sendable {
    package let name: SecretName
    package let schedule: SecretSchedule
    /// The placement's counted time when the schedule was read.
    let elapsed: Int64

    /// Whether the next version should long be there. `now` is in milliseconds since 1970.
    package func isOverdue(at now: Int64) -> Bool { schedule.isOverdue(now: now, elapsed: elapsed) }
}

/// All of a secret but its values.
package struct SecretDescription: Sendable {
    package let name: SecretName
    package let secret: Secret
    package let metadata: SecretMetadata
    package let generation: UInt64
    /// The bytes of the encrypted values.
    package let storedBytes: Int
    package let scheduled: ScheduledSecret?

    init(_ stored: StoredResource<Secret>, named name: SecretName, in view: KeyView) throws(KMSError) {
        self.name = name
        secret = stored.value
        metadata = try view.metadata(of: name)
        generation = stored.generation
        scheduled = view.schedule(ofSecret: name.path, of: name.tenant).map {
            ScheduledSecret(name: name, schedule: $0, elapsed: view.lifecycle.elapsed)
        }
        storedBytes = stored.value.versions.reduce(0) { sum, version in
            sum + Int(view.resource(ResourceID(secretValue: version.id, of: name.tenant))?.storedBody?.size ?? 0)
        }
    }
}

/// A version as a read or a write has found it.
package struct SecretReading: Sendable {
    package let version: SecretVersion
    package let metadata: SecretMetadata
    /// A JSON object without white space. It is nil after a write, and for a deleted or destroyed version.
    package let value: [UInt8]?
}

extension KeyView {
    func secret(_ name: SecretName) throws(KMSError) -> StoredResource<Secret>? {
        guard let resource = resource(name.resourceID) else { return nil }
        return try StoredResource(resource)
    }

    func metadata(of name: SecretName) throws(KMSError) -> SecretMetadata {
        guard let resource = resource(ResourceID(secretMetadata: name.path, of: name.tenant)) else {
            return SecretMetadata()
        }
        return try StoredResource<SecretMetadata>(resource).value
    }

    /// Hands over the resources of a list, until `visit` returns false. Others can use the view between two pages.
    func walk(_ query: ResourceQuery, _ visit: (Resource) throws(KMSError) -> Bool) throws(KMSError) {
        var last: ResourceID?
        while true {
            let page = resources(query, after: last, limit: 256)
            guard let end = page.last else { return }
            for resource in page {
                guard try visit(resource) else { return }
            }
            last = end.id
        }
    }
}

extension SecretID {
    /// Equal for all secrets that have had the path. It is the high half of their ids, by which receipts are found.
    static func tag(ofPath path: String) throws(KMSError) -> UInt64 { try tag(of: Array(path.utf8)) }

    static func tag(of bytes: [UInt8]) throws(KMSError) -> UInt64 {
        try sha256(of: bytes).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
