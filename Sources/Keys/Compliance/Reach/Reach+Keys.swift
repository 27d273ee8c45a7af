import KeyModel

/// What the state of a key does not stop.
extension Reach {
    func remainders(ofStateOf key: Key, only number: KeyVersionNumber?) -> [Remainder] {
        let stopped = key.versions.filter { $0.number == number ?? $0.number }.compactMap { version in
            // An earlier version stops protecting at each rotation, which takes nobody's access away.
            let mustProtect = number != nil || version.number == key.primary
            return stop(of: version, in: key, mustProtect: mustProtect).map { (version: version, since: $0) }
        }
        guard let lastStop = stopped.map(\.since).max() else { return [] }
        let versions = stopped.map(\.version)
        let cacheEnd = stopped.compactMap { endOfCaches(of: $0.version, stoppedAt: $0.since) }.max()
        let behind: [Remainder] = lastStop + staleness > now ? holders : []
        let partners = key.publications.filter { number != nil || $0.state == .active }.flatMap {
            copy(under: $0, of: versions)
        }
        // A deactivated version still opens, so API servers and other copies do nothing that it forbids.
        let closed = versions.filter { key.obstacle(to: .process, version: $0.number, at: now) != nil }
        let cached = caches(until: cacheEnd) + wrapped(madeBy: lastStop) + clusterCaches(for: closed)
        return behind + partners + cached + outsideCopies(of: versions, in: key)
    }

    /// Since when the version is out of use; nil if it is not. The row has no date for a disabled key or a floor, so
    /// those count from now, which is never too early.
    private func stop(of version: KeyVersion, in key: Key, mustProtect: Bool) -> Int64? {
        guard version.state != .awaitingActivation else { return nil }
        guard key.obstacle(to: .process, version: version.number, at: now) != nil else {
            return mustProtect && version.state == .deactivated ? min(version.deactivatedAt ?? now, now) : nil
        }
        let ending = version.state.isEnding ? version.destruction?.unusableSince : nil
        return [ending, version.expiry?.date, now].compactMap(\.self).min().map { known in
            // A compromised version still opens for callers who ask for that, until something else stops it.
            let opensOnRequest =
                key.obstacle(to: .process, version: version.number, at: now, allowingCompromised: true) == nil
            return opensOnRequest ? min(known, version.compromisedAt ?? known) : known
        }
    }

    /// As in a receipt, the time counts from the last partner that has stopped too.
    private func endOfCaches(of version: KeyVersion, stoppedAt date: Int64) -> Int64? {
        let present = CacheExposure(longestAge: longestCacheAge, staleness: staleness)
        let exposure = version.state == .destroyed ? version.destruction?.caches : present
        return exposure?.end(after: version.deliveries.compactMap(\.unusableSince).reduce(date, max))
    }

    func clusterCaches(for versions: [KeyVersion]) -> [Remainder] {
        clusterCaches { record in versions.contains { record.needs($0.originalNumber) } }
    }

    func clusterCaches(where isAffected: (KubernetesRecord) -> Bool) -> [Remainder] {
        let fate = "may go on with the data keys in their memory until they are restarted"
        let names = Set(clusters.filter { $0.isLive && isAffected($0) }.map(\.cluster))
        let named = names.sorted().map {
            Remainder(.cluster, $0, withoutEnd: "the API servers of cluster \($0) \(fate)")
        }
        guard hiddenClusters.contains(where: { $0.isLive && isAffected($0) }) else { return named }
        let text = "Kubernetes API servers \(fate): naming them requires getKeyUsage"
        return named + [Remainder(.cluster, withoutEnd: text)]
    }

    func releases(of key: Key) -> [Remainder] {
        let text = "KMIP clients that have fetched the key keep it, without an end: see `claviger key usage`"
        return key.isReleasable ? [Remainder(.released, withoutEnd: text)] : []
    }

    private func outsideCopies(of versions: [KeyVersion], in key: Key) -> [Remainder] {
        var found = releases(of: key)
        let exports = versions.map { ExportEvidence(of: $0, in: key, lifecycle: lifecycle).answer }
        if exports.contains(.yes) {
            found.append(Remainder(.exported, withoutEnd: "the key was exported, and that copy works without an end"))
        } else if exports.contains(.unknown) {
            let text = "exports or publications of the key may be missing from its record: search the audit log"
            found.append(Remainder(.exported, withoutEnd: text))
        }
        if let origin = key.origin {
            let text =
                "this is a copy, and no change here reaches \(origin.source) at partner \(origin.partner)"
            found.append(Remainder(.owner, origin.partner, withoutEnd: text))
        } else if versions.contains(where: key.wasImported) {
            let text = "the key was imported, and the original works without an end"
            found.append(Remainder(.imported, withoutEnd: text))
        }
        if key.algorithm != .aes256, key.purpose != .mac, !key.algorithm.isRaw {
            let text = "whoever has the public key can go on verifying or encrypting with it, without an end"
            found.append(Remainder(.publicKey, withoutEnd: text))
        }
        return found
    }
}
