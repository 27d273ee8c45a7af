package import Administration
package import ClientAPI

/// Sets the oldest version of a key that may still be used, or finds what would refuse that.
package struct KeyFloor {
    /// What a floor affects.
    package struct Row: Encodable {
        let floor: UInt32
        let dryRun: Bool
        package let hit: UsageRow
        /// In a dry run: the clusters for which the floor would be refused.
        package let refusedFor: [String]
        /// The versions below the floor under which caches may still seal. Nil for none.
        package let cached: [KeyCachingRow.SealingRow]?
        /// Nil in a dry run, and for none.
        package let mayStillServe: [RemainderRow]?
    }

    /// What came of the call.
    package struct Effect {
        package let row: Row
        /// In a dry run: whether caches may still seal under a version that the floor would newly rule out.
        package let isRefusedForCaches: Bool
    }

    /// The recorded clusters that may lose their data.
    package var overriddenClusters: [String] = []
    package var evenIfCached = false

    private let version: UInt32
    private let isDryRun: Bool

    package init(_ version: UInt32, isDryRun: Bool) {
        self.version = version
        self.isDryRun = isDryRun
    }

    /// Makes the call. Outside of a dry run, it also asks what may still serve.
    package func set(on name: String, expectedGeneration: UInt64, by client: FailoverClient) async throws -> Effect {
        let answer = try await client.setFloor(
            version, of: name, isDryRun: isDryRun, overriding: overriddenClusters, evenIfCached: evenIfCached,
            expectedGeneration: expectedGeneration)
        let remainders = isDryRun ? [] : await client.remainders(after: .keyState, of: answer.key.name)
        return effect(of: answer, remainders: remainders)
    }

    private func effect(of answer: Claviger_V1_SetKeyFloorResponse, remainders: [RemainderRow]) -> Effect {
        let hit = UsageRow(answer.hit)
        let refusedFor = isDryRun ? hit.clusters.map(\.cluster).filter { !overriddenClusters.contains($0) } : []
        let original = answer.key.originalNumber(of:)
        let cached = KeyCachingRow(answer.caching).sealing.filter { original($0.version) < version }
        let hitsCaches = cached.contains { original($0.version) >= answer.key.floor }
        let row = Row(
            floor: version, dryRun: isDryRun, hit: hit, refusedFor: refusedFor, cached: cached.isEmpty ? nil : cached,
            mayStillServe: remainders.isEmpty ? nil : remainders)
        return Effect(row: row, isRefusedForCaches: isDryRun && !evenIfCached && hitsCaches)
    }
}
