package import KeyModel

/// Makes the wraps of a turnover: a node with its keys, or a simulation.
package protocol KeyWrapping {
    /// A new key for a tenant.
    func makeTenantKey(_ number: TenantKeyNumber, of tenant: TenantName, under epoch: EpochNumber) throws(KMSError)
        -> WrappedKeyMaterial
    /// The same tenant key under another epoch.
    func rewrap(_ key: TenantKey, of tenant: TenantName, under epoch: EpochNumber) throws(KMSError)
        -> WrappedKeyMaterial
    /// The same version under another key of its tenant.
    func rewrap(_ version: KeyVersion, of key: Key, under tenantKey: TenantKeyNumber) throws(KMSError)
        -> WrappedKeyMaterial
    /// The same data key under another key of the resource's tenant.
    func rewrapDataKey(of resource: Resource, under tenantKey: TenantKeyNumber) throws(KMSError) -> WrappedKeyMaterial
}

/// Moves everything out from under old epochs, in entries small enough that no call waits for one. It goes through the
/// tenants in rounds, so what was lost or refused comes up again.
///
/// Rows are read from the top of the hierarchy down. So a destruction that is not seen here comes after the wrapping
/// key was made, and marks that one as outgoing too.
package struct RewrapPlanner: Sendable {
    /// The first wrap of the last batch that could not be made. All other keys move on without it.
    package private(set) var failure: KMSError?

    private let batchBytes: Int
    /// The rest of this round, the next one last.
    private var tenants: [TenantName] = []
    /// Where the last batch ended within that tenant.
    private var cursor: KeyName?
    private var resourceCursor: ResourceID?
    private var batch: [Rewrap] = []
    private var bytes = 0

    /// A batch ends once it has about `batchBytes`.
    package init(batchBytes: Int = 12 * 1024) { self.batchBytes = batchBytes }

    /// Whether the last batch ended a round.
    package var isAtEnd: Bool { tenants.isEmpty }

    /// What to propose next. Empty where a round has found nothing more to do.
    package mutating func next(in view: KeyView, by wrapping: some KeyWrapping) -> [Rewrap] {
        batch = []
        bytes = 0
        failure = nil
        guard let epoch = view.epochStatus.current, view.openEpochs.contains(where: { $0.isSuperseded && $0.isNeeded })
        else {
            tenants = []
            cursor = nil
            resourceCursor = nil
            return []
        }
        if tenants.isEmpty {
            tenants = view.tenants.filter { $0.keys.contains { $0.epoch != epoch } }.map(\.name).reversed()
        }
        let record = view.lifecycle
        while bytes < batchBytes, let name = tenants.last {
            if let tenant = view.tenant(name), let current = tenant.current {
                if let old = current.epoch, old < epoch {
                    move(current, of: name, isOutgoing: record.isOutgoing(current), to: epoch, by: wrapping)
                } else if tenant.keys.count > 1 {
                    let older = tenant.keys.dropLast().map(\.number)
                    let areVersionsMoved = older.allSatisfy { view.versionCount(under: $0, of: name) == 0 }
                    let areDataKeysMoved = older.allSatisfy { view.dataKeyCount(under: $0, of: name) == 0 }
                    guard areVersionsMoved || moveVersions(of: name, to: current.number, in: view, by: wrapping),
                        areDataKeysMoved || moveDataKeys(of: name, to: current.number, in: view, by: wrapping)
                    else { continue }
                    batch += older.map { .dropTenantKey(name, $0) }
                    bytes += Self.tenantOverhead * tenant.keys.count
                }
            }
            tenants.removeLast()
            cursor = nil
            resourceCursor = nil
        }
        return batch
    }

    /// What an item has besides its wrap, at most.
    private static let tenantOverhead = 96
    private static let versionOverhead = 40
    /// Resources that are read at once: whoever encrypts waits for the view meanwhile.
    private static let page = 128
    /// Keys that are decoded at once. Those that the batch has no room for are decoded again for the next one, so a
    /// page is much shorter than a batch.
    private static let keyPage = 16

    private mutating func move(
        _ key: TenantKey, of name: TenantName, isOutgoing: Bool, to epoch: EpochNumber, by wrapping: some KeyWrapping
    ) {
        do throws(KMSError) {
            let command: KeyCommand.PutTenantKey
            if isOutgoing {
                let number = TenantKeyNumber(key.number.rawValue &+ 1)
                let wrapped = try wrapping.makeTenantKey(number, of: name, under: epoch)
                command = .init(tenant: name, number: number, wrapped: wrapped)
            } else {
                command = .init(
                    tenant: name, number: key.number, wrapped: try wrapping.rewrap(key, of: name, under: epoch),
                    checkValue: key.checkValue, replacing: key.epoch)
            }
            batch.append(.tenantKey(command))
            bytes += command.wrapped.bytes.count + Self.tenantOverhead
        } catch {
            failure = failure ?? error
        }
    }

    /// One page of a tenant's keys. True after the last one.
    private mutating func moveVersions(
        of tenant: TenantName, to number: TenantKeyNumber, in view: KeyView, by wrapping: some KeyWrapping
    ) -> Bool {
        let entries = view.keys(of: tenant, after: cursor, limit: Self.keyPage)
        for key in entries.map(\.key) {
            var moved: [Rewrap.Version] = []
            defer { if !moved.isEmpty { batch.append(.versions(key.id, moved)) } }
            for version in key.versions where version.tenantKey.map({ $0 < number }) ?? false {
                guard bytes < batchBytes else { return false }
                do throws(KMSError) {
                    let wrapped = try wrapping.rewrap(version, of: key, under: number)
                    moved.append(.init(number: version.number, wrapped: wrapped))
                    bytes += wrapped.bytes.count + Self.versionOverhead
                } catch {
                    failure = failure ?? error
                }
            }
            cursor = key.name
        }
        return entries.count < Self.keyPage
    }

    /// One page of a tenant's resources. True after the last one.
    private mutating func moveDataKeys(
        of tenant: TenantName, to number: TenantKeyNumber, in view: KeyView, by wrapping: some KeyWrapping
    ) -> Bool {
        let resources = view.resourcesWithDataKey(of: tenant, after: resourceCursor, limit: Self.page)
        for resource in resources {
            if let old = resource.dataKey, resource.tenantKey.map({ $0 < number }) ?? false {
                guard bytes < batchBytes else { return false }
                do throws(KMSError) {
                    let new = try wrapping.rewrapDataKey(of: resource, under: number)
                    batch.append(.dataKey(resource.id, from: old, to: new))
                    bytes += resource.id.name.utf8.count + old.bytes.count + new.bytes.count + Self.tenantOverhead
                } catch {
                    failure = failure ?? error
                }
            }
            resourceCursor = resource.id
        }
        return resources.count < Self.page
    }
}
