/// The limits of resources. Apply enforces them, so a change of one requires a new feature level.
package enum ResourceLimits {
    package static let nameBytes = 512
    /// The body of a kind that stays in memory: 40 KiB of contents, and their framing.
    package static let bodyBytes = 41 << 10
    /// The body of any other kind, whose contents are in its stored body.
    package static let shortBodyBytes = 1 << 10
    package static let storedBodyBytes = 2 << 20
    package static let partBytes = 48 << 10
    package static let changesInEntry = 64
    /// The sum of `ResourceChange.size` in one log entry. The rest of its 64 KiB is for the header.
    package static let entryBytes = 56 << 10

    /// Unpublished stored bodies of one tenant, and of one placement.
    package static let uploadsOfTenant = 64
    package static let uploadsOfPlacement = 256
    /// How long an upload is kept after its latest part, in milliseconds.
    package static let uploadLifetime = 10 * Milliseconds.minute

    package static let tenantQuota = ResourceTotals(count: 250_000, memoryBytes: 64 << 20, storedBytes: 256 << 20)
    package static let placementQuota = ResourceTotals(count: 1_000_000, memoryBytes: 256 << 20, storedBytes: 1 << 30)
}

/// How much room some resources take.
package struct ResourceTotals: Hashable, AdditiveArithmetic, Sendable {
    package static let zero = ResourceTotals(count: 0, memoryBytes: 0, storedBytes: 0)

    package var count: Int
    /// The bytes of names, bodies and data keys.
    package var memoryBytes: Int
    /// The bytes of stored bodies.
    package var storedBytes: Int

    package init(count: Int, memoryBytes: Int, storedBytes: Int) {
        self.count = count
        self.memoryBytes = memoryBytes
        self.storedBytes = storedBytes
    }

    /// The room that one resource takes; zero for nil.
    package init(of resource: Resource?) {
        self = .zero
        guard let resource else { return }
        count = 1
        memoryBytes = resource.id.name.utf8.count + resource.body.count + (resource.dataKey?.bytes.count ?? 0)
        storedBytes = Int(resource.storedBody?.size ?? 0)
    }

    package static func + (a: Self, b: Self) -> Self {
        Self(
            count: a.count + b.count, memoryBytes: a.memoryBytes + b.memoryBytes,
            storedBytes: a.storedBytes + b.storedBytes)
    }

    package static func - (a: Self, b: Self) -> Self {
        Self(
            count: a.count - b.count, memoryBytes: a.memoryBytes - b.memoryBytes,
            storedBytes: a.storedBytes - b.storedBytes)
    }

    /// Throws if `growth` takes a total beyond the quota. A total that does not grow is never refused.
    func check(adding growth: Self, within quota: Self) throws(Refusal) {
        let next = self + growth
        if growth.count > 0, next.count > quota.count { throw Refusal(.tooManyResources, .count(quota.count)) }
        if growth.memoryBytes > 0, next.memoryBytes > quota.memoryBytes {
            throw Refusal(.resourceQuotaExceeded, .count(quota.memoryBytes))
        }
        if growth.storedBytes > 0, next.storedBytes > quota.storedBytes {
            throw Refusal(.resourceQuotaExceeded, .count(quota.storedBytes))
        }
    }
}
