/// The rows of a placement group that hold resources: a part of `KeyTable`.
package protocol ResourceRows {
    var resourceCatalog: ResourceCatalog { get }

    mutating func resource(_ id: ResourceID) -> Resource?
    /// In the order of their ids. Only for kinds of which a placement has few.
    mutating func resources(of kind: ResourceKindNumber) -> [Resource]
    mutating func put(_ resource: Resource)
    mutating func removeResource(_ id: ResourceID)
    /// The highest generation that any resource has had; zero at first.
    mutating func resourceGeneration() -> UInt64
    mutating func setResourceGeneration(_ generation: UInt64)

    mutating func resourceCount(of kind: ResourceKindNumber) -> Int
    /// The totals of one tenant, or for nil those of the whole placement.
    mutating func resourceTotals(of tenant: TenantName?) -> ResourceTotals
    /// How many data keys are wrapped under a tenant's key.
    mutating func dataKeyCount(under number: TenantKeyNumber, of tenant: TenantName) -> Int

    /// In an order that is the same on all replicas.
    mutating func uploads() -> [ResourceUpload]
    mutating func put(_ upload: ResourceUpload)
    /// Keeps the upload's parts.
    mutating func remove(_ upload: ResourceUpload)
    mutating func put(_ part: ResourcePart)
    /// Removes the first `count` parts of a body.
    mutating func removeParts(of id: ResourceID, body: StoredBody, count: UInt32)
}
