import Sovereignty

/// Names a resource within its placement. Names are compared as bytes, never by Unicode equivalence.
package struct ResourceID: Hashable, Comparable, Sendable {
    package let kind: ResourceKindNumber
    /// Nil for a resource that is found without a tenant, such as a token.
    package let tenant: TenantName?
    package let name: String

    package init(kind: ResourceKindNumber, tenant: TenantName?, name: String) {
        self.kind = kind
        self.tenant = tenant
        self.name = name
    }

    /// Whether the name has 1 to `ResourceLimits.nameBytes` bytes and no ASCII control character.
    package var isWellFormed: Bool {
        (1...ResourceLimits.nameBytes).contains(name.utf8.count) && name.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7f }
    }

    package static func == (a: Self, b: Self) -> Bool {
        a.kind == b.kind && a.tenant == b.tenant && NameRules.same(a.name, b.name)
    }

    /// By kind, tenant and name. Resources without a tenant come first within their kind.
    package static func < (a: Self, b: Self) -> Bool {
        if a.kind != b.kind { return a.kind < b.kind }
        if a.tenant != b.tenant { return NameRules.precedes(a.tenant?.rawValue ?? "", b.tenant?.rawValue ?? "") }
        return NameRules.precedes(a.name, b.name)
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(kind)
        hasher.combine(tenant)
        var name = name
        name.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    }
}

/// A replicated object other than a key, a policy or a grant. Replication never interprets its bodies.
package struct Resource: Hashable, Sendable {
    package var id: ResourceID
    /// Apply sets it with each put. It grows over all resources of a placement, so it never repeats for a name.
    package var generation: UInt64 = 0
    /// Milliseconds since 1970; nil for a resource that does not expire.
    package var expiresAt: Int64?
    /// The value of `LifecycleRecord.elapsed` that belongs to `expiresAt`. Apply sets it.
    package var expiryElapsed: Int64 = 0
    /// Wrapped by a key of the resource's tenant. Turnover rewraps it and changes neither bodies nor the generation.
    package var dataKey: WrappedKeyMaterial?
    /// Every holder keeps it in memory. It is not encrypted.
    package var body: [UInt8]
    /// Describes further bytes that stay in the store.
    package var storedBody: StoredBody?

    package init(
        _ id: ResourceID, body: [UInt8] = [], storedBody: StoredBody? = nil, dataKey: WrappedKeyMaterial? = nil,
        expiresAt: Int64? = nil
    ) {
        self.id = id
        self.body = body
        self.storedBody = storedBody
        self.dataKey = dataKey
        self.expiresAt = expiresAt
    }

    /// The number of the tenant key that opens the data key; nil without a data key.
    package var tenantKey: TenantKeyNumber? {
        if case .tenantKey(let number) = dataKey?.wrapping { number } else { nil }
    }

    /// When the leader may delete the resource. Both clocks must agree, so that a wrong date deletes nothing.
    package var deadline: Deadline? { expiresAt.map { Deadline(date: $0, elapsed: expiryElapsed) } }

    /// Whether a node whose date is `now` must treat the resource as expired.
    package func isExpired(at now: Int64) -> Bool { expiresAt.map { $0 <= now } ?? false }
}

/// The size and the SHA-256 of a body that is stored in parts. Whoever reads the parts checks the digest.
package struct StoredBody: Hashable, Sendable {
    package let size: UInt32
    package let digest: [UInt8]

    package init(size: UInt32, digest: [UInt8]) {
        self.size = size
        self.digest = digest
    }

    /// How many parts the body has. All but the last have `ResourceLimits.partBytes` bytes.
    package var partCount: UInt32 {
        UInt32((Int(size) + ResourceLimits.partBytes - 1) / ResourceLimits.partBytes)
    }

    /// Which bytes of the body a part has. The range is empty for a part beyond the last.
    package func range(ofPart number: UInt32) -> Range<Int> {
        let start = min(Int(number) * ResourceLimits.partBytes, Int(size))
        return start..<min(start + ResourceLimits.partBytes, Int(size))
    }

    var isWellFormed: Bool { (1...ResourceLimits.storedBodyBytes).contains(Int(size)) && digest.count == 32 }
}

/// One part of a stored body. The body's digest identifies its parts, so a part that is written twice is the same.
package struct ResourcePart: Hashable, Sendable {
    package let id: ResourceID
    package let body: StoredBody
    /// Counts from 0.
    package let number: UInt32
    package let bytes: [UInt8]

    package init(of id: ResourceID, body: StoredBody, number: UInt32, bytes: [UInt8]) {
        self.id = id
        self.body = body
        self.number = number
        self.bytes = bytes
    }
}

/// The parts of a stored body that no put has published yet.
package struct ResourceUpload: Hashable, Sendable {
    package let id: ResourceID
    package let body: StoredBody
    /// The parts before this number are stored.
    package var partCount: UInt32
    /// When the latest part came, in milliseconds since 1970.
    package var writtenAt: Int64

    package init(of id: ResourceID, body: StoredBody, partCount: UInt32, writtenAt: Int64) {
        self.id = id
        self.body = body
        self.partCount = partCount
        self.writtenAt = writtenAt
    }

    /// Stands for the parts of a deleted resource, which the leader removes as it does those of an abandoned upload.
    init(discarding body: StoredBody, of id: ResourceID) {
        self.init(of: id, body: body, partCount: body.partCount, writtenAt: 0)
    }

    /// Whether the writer seems to have given up. One clock suffices, because a writer who is still there starts over.
    package func isAbandoned(at now: Int64) -> Bool { (now &- writtenAt).magnitude >= ResourceLimits.uploadLifetime }
}
