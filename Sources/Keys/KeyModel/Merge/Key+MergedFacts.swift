/// Takes in what another history knows of the same material, so that receipts stay true.
extension Key {
    /// `saved` has the number that the version has in this key. A second call changes nothing.
    mutating func absorbFacts(of saved: KeyVersion, now: Int64) {
        guard let place = position(of: saved.number) else { return }
        if let time = saved.compromisedAt {
            redo(.changeVersion(id, saved.number, .compromised, at: time), now: now)
            // A redo leaves a destroyed version alone.
            versions[place].compromisedAt = versions[place].compromisedAt ?? time
        }
        if versions[place].hasMissedDestruction(of: saved) {
            let time = saved.destruction?.destroyedAt ?? 0
            redo(.changeVersion(id, saved.number, .destroyed, at: time), now: max(now, time))
        }
        if let exports = saved.exports, exports.isWithinLimits { absorb(exports, at: place) }
        versions[place].deliveries += saved.deliveries.filter { versions[place].delivery(to: $0.partner) == nil }
    }

    /// Notes that callers of another history may have cached data keys for so long, also of destroyed versions.
    mutating func absorbCacheAge(_ age: Int64, tenant: Tenant?, staleness: Int64) {
        guard age > longestCacheAge(tenant: tenant) else { return }
        caching.note(age: age)
        for place in versions.indices where versions[place].state == .destroyed {
            let known = versions[place].destruction?.caches
            versions[place].destruction?.caches = CacheExposure(
                longestAge: max(age, known?.longestAge ?? 0), staleness: max(staleness, known?.staleness ?? 0))
        }
    }

    private mutating func absorb(_ exports: ExportHistory, at place: Int) {
        for export in exports.listed { redo(export, of: versions[place].number) }
        guard var own = versions[place].exports, own.count < exports.count else { return }
        // Exports that are only counted cannot be told apart, so the higher count stands.
        own.unlistedCount += exports.count - own.count
        own.lastExportAt = max(own.lastExportAt, exports.lastExportAt)
        versions[place].exports = own
    }
}

extension KeyVersion {
    /// Whether only the other history has destroyed this version, and no redo, merge or restore has answered that yet.
    func hasMissedDestruction(of saved: KeyVersion) -> Bool {
        guard saved.state == .destroyed, state != .destroyed else { return false }
        return returned.map { $0.restoredAt < saved.destruction?.destroyedAt ?? 0 } ?? true
    }
}
