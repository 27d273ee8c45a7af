import KeyModel
import Storage

extension StoredKeyTable {
    var resourceCatalog: ResourceCatalog { cache.view.resourceCatalog }

    mutating func resource(_ id: ResourceID) -> Resource? { cache.resource(id) }

    mutating func resources(of kind: ResourceKindNumber) -> [Resource] { cache.resources(of: kind) }

    mutating func claims(on label: PairLabel) -> [Resource] { cache.claims(on: label) }

    mutating func put(_ resource: Resource) {
        let old = cache.setResource(resource, for: resource.id)
        rows.put(resource.bytes, at: RowKey.resource(resource.id), before: old.map { .value($0.bytes) } ?? .absent)
    }

    mutating func removeResource(_ id: ResourceID) {
        let old = cache.setResource(nil, for: id)
        rows.delete(RowKey.resource(id), before: old.map { .value($0.bytes) } ?? .unread)
    }

    mutating func resourceGeneration() -> UInt64 { UInt64(truncatingIfNeeded: rows.counter(.resourceGeneration)) }
    mutating func setResourceGeneration(_ generation: UInt64) {
        rows.setCounter(Int64(truncatingIfNeeded: generation), .resourceGeneration)
    }

    mutating func resourceCount(of kind: ResourceKindNumber) -> Int { cache.resourceSum { $0.count(of: kind) } }
    mutating func resourceTotals(of tenant: TenantName?) -> ResourceTotals {
        cache.resourceSum { $0.totals(of: tenant) }
    }
    mutating func dataKeyCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int {
        cache.resourceSum { $0.dataKeyCount(under: number, of: tenant) }
    }

    mutating func uploads() -> [ResourceUpload] {
        cache.hasChanged(.resourceUpload) ? rows.rows(.resourceUpload) : cache.view.uploads
    }
    mutating func put(_ upload: ResourceUpload) {
        cache.change(.resourceUpload)
        rows.put(upload, at: RowKey.upload(of: upload.id, body: upload.body))
    }
    mutating func remove(_ upload: ResourceUpload) {
        cache.change(.resourceUpload)
        rows.delete(RowKey.upload(of: upload.id, body: upload.body))
    }

    mutating func put(_ part: ResourcePart) {
        rows.put(part.bytes, at: RowKey.part(part.number, of: part.id, body: part.body))
    }
    mutating func removeParts(of id: ResourceID, body: StoredBody, count: UInt32) {
        for key in RowKey.parts(of: id, body: body, count: count) { rows.delete(key) }
    }
}
