/// One step of a write to resources. A log entry applies a list of them, all or none.
///
/// An expected generation of zero means that the resource must not exist. No change is unconditional.
package enum ResourceChange: Hashable, Sendable {
    /// A data key that differs from the stored one must be wrapped by the tenant's newest key, and destroys the stored
    /// one. A new stored body requires all of its parts, from this entry or from earlier ones.
    case put(Resource, expectedGeneration: UInt64)
    /// Destroys the data key and removes the stored body.
    case delete(ResourceID, expectedGeneration: UInt64)
    /// Changes nothing, and refuses the entry unless the resource is as the writer saw it.
    case require(ResourceID, expectedGeneration: UInt64)
    /// Stores the next part of a body. Nobody can read the part before a put has published the body.
    case putPart(ResourcePart)

    /// The resource that the change is about.
    package var id: ResourceID {
        switch self {
        case .put(let resource, _): resource.id
        case .delete(let id, _), .require(let id, _): id
        case .putPart(let part): part.id
        }
    }

    /// The bytes that count towards `ResourceLimits.entryBytes`.
    package var size: Int {
        let nameAndFraming = id.name.utf8.count + 160
        switch self {
        case .put(let resource, _): return nameAndFraming + resource.body.count + (resource.dataKey?.bytes.count ?? 0)
        case .delete, .require: return nameAndFraming
        case .putPart(let part): return nameAndFraming + part.bytes.count
        }
    }

    /// The change without its wrap, which differs with each attempt, so that one approval fits all attempts.
    var withoutWrap: ResourceChange {
        guard case .put(var resource, let generation) = self, resource.dataKey != nil else { return self }
        resource.dataKey = WrappedKeyMaterial(bytes: [], wrapping: .tenantKey(.first))
        return .put(resource, expectedGeneration: generation)
    }
}

extension KeyCommand.Body {
    /// Every resource that the command names.
    package var resourceIDs: [ResourceID] {
        switch self {
        case .resources(let changes), .backup(.restoration(.addResources(let changes, _))): changes.map(\.id)
        case .backup(.merge(.resources(let changes), _)): changes.map(\.id)
        case .secret(let command): [command.resourceID] + command.conditions.map(\.id)
        case .createKey(let creation): creation.resourceChanges.map(\.id)
        case .transit(let command): command.resourceIDs
        case .maintenance(.expireResources(let ids)): ids
        case .maintenance(.rewrap(let items)):
            items.compactMap { if case .dataKey(let id, _, _) = $0 { id } else { nil } }
        case .backup(.restore(let items)), .backup(.restoration(.load(let items, _))): items.compactMap(\.resourceID)
        case .backup(.restoration(.redo(let changes, _))): changes.compactMap(\.resourceID)
        default: []
        }
    }
}
