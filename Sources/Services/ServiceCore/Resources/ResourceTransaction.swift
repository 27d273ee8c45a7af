package import Audit
package import KeyCrypto
package import KeyModel
import KeyReplication

/// Collects the changes of one log entry. The entry is refused if any resource that was read or written here has
/// changed in between, so a decision never rests on a state that has passed.
package struct ResourceTransaction {
    /// What a put does with the data key or the stored body.
    package enum Attachment<Value: Sendable>: Sendable {
        /// The resource keeps what it has, if anything.
        case kept
        /// The former one is destroyed.
        case replaced(Value)
        case removed
    }

    enum Write {
        /// The resource lacks its new data key, which is wrapped later.
        case put(Resource, dataKey: SharedSecret?, storedBytes: [UInt8]?)
        case delete
    }

    /// What the audit record says before its notes on each change.
    package var summary = ResourceSummary.event(.unspecified)
    /// The resources as they were first read, expired ones included.
    private(set) var seen: [ResourceID: Resource?] = [:]
    private(set) var writes: [ResourceID: Write] = [:]
    private let table: ResourceTable

    package init(_ table: ResourceTable) { self.table = table }

    /// What was read here, for a command of a secret that rests on it.
    package var conditions: [SecretCommand.Condition] {
        seen.sorted { $0.key < $1.key }.map { SecretCommand.Condition($0.key, generation: $0.value?.generation ?? 0) }
    }

    /// The placement that the transaction changes.
    package var runtime: PlacementRuntime { table.runtime }

    /// The resource as it was before this transaction; nil if there was none.
    package mutating func read<Model: ResourceModel>(
        _ model: Model.Type, tenant: TenantName?, name: String
    ) throws(KMSError) -> StoredResource<Model>? {
        try table.live(see(table.id(of: model, tenant: tenant, name: name)))
    }

    /// As `read` without decoding, for a decision that `KeyModel` makes.
    package mutating func resource(_ id: ResourceID) -> Resource? {
        see(id).flatMap { $0.isExpired(at: table.core.wallClock()) ? nil : $0 }
    }

    /// Creates or replaces a resource. `expiresAt` is in milliseconds since 1970.
    package mutating func put<Model: ResourceModel>(
        _ value: Model, tenant: TenantName?, name: String, storedBody: Attachment<[UInt8]> = .kept,
        dataKey: Attachment<SharedSecret> = .kept, expiresAt: Int64? = nil
    ) throws(KMSError) {
        let id = try table.id(of: Model.self, tenant: tenant, name: name)
        // An expired resource counts as absent, so the new one inherits nothing from it.
        let present = self.resource(id)
        var resource = Resource(id, body: value.body, expiresAt: expiresAt)
        var newBytes: [UInt8]?
        var newKey: SharedSecret?
        switch storedBody {
        case .kept: resource.storedBody = present?.storedBody
        case .replaced(let bytes): newBytes = bytes
        case .removed: break
        }
        switch dataKey {
        case .kept: resource.dataKey = present?.dataKey
        case .replaced(let key): newKey = key
        case .removed: break
        }
        if let newBytes { resource.storedBody = StoredBody(describing: newBytes) }
        writes[id] = .put(resource, dataKey: newKey, storedBytes: newBytes)
    }

    /// Deletes a resource if there is one, and destroys its data key.
    package mutating func delete<Model: ResourceModel>(
        _ model: Model.Type, tenant: TenantName?, name: String
    ) throws(KMSError) {
        let id = try table.id(of: model, tenant: tenant, name: name)
        _ = see(id)
        writes[id] = .delete
    }

    /// Puts a resource that has only a body, or deletes it for nil. It is for a change that `KeyModel` has decided.
    package mutating func set(_ id: ResourceID, toBody body: [UInt8]?) {
        _ = see(id)
        writes[id] = body.map { .put(Resource(id, body: $0), dataKey: nil, storedBytes: nil) } ?? .delete
    }

    private mutating func see(_ id: ResourceID) -> Resource? {
        if let earlier = seen[id] { return earlier }
        let resource = table.runtime.view.resource(id)
        seen[id] = .some(resource)
        return resource
    }
}
