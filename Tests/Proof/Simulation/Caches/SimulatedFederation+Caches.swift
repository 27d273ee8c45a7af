import DataKeyCaching
import KeyModel
import KeyReplication
import Raft

/// Operators who set cache policies on the keys that others destroy, and callers who cache data keys of those.
///
/// I81: the longest age on record for a key is never below one that a node has granted.
/// I82: a cache uses a data key only within its bounds, and so never later than a receipt says. No version of a key
/// in use ends while caches may seal under it, unless the command says so.
extension SimulatedFederation {
    private var random: RandomStream { streams[.caches] }

    private static let cachedTenants = ["acme", "beta"]

    func beginCaches() {
        guard let placement = plan.placements.first else { return }
        operateCachePolicies(in: placement)
        operateCaches(CacheHistory(), in: placement)
    }

    /// The ages are in the time of `maxStaleness`, so that entries expire within a run.
    static func drawCachePolicy(by random: RandomStream) -> CachePolicy {
        guard random.draw(below: 6) > 0 else { return .off }
        let ages: [Int64] = [1000, 1500, 3000]
        let counts: [UInt64] = [0, 0, 5]
        return CachePolicy(
            maxAge: ages[random.draw(below: ages.count)], maxMessages: counts[random.draw(below: counts.count)])
    }

    /// What a redo of lost cache policies brings. It is empty without the fault.
    func cacheChanges(toRedoIn view: KeyView) -> [RepeatedChange] {
        guard plan.faults.contains(.caches) else { return [] }
        var changes: [RepeatedChange] = []
        for key in view.image().keys where key.name.key.hasPrefix("d") {
            changes.append(.limitCaching(key.id, Self.drawCachePolicy(by: random)))
        }
        // The default of the first tenant is left to the approvals, whose model does not follow a redo.
        for tenant in view.tenants where tenant.name.rawValue == "beta" {
            changes.append(.limitTenantCaching(tenant.name, Self.drawCachePolicy(by: random)))
        }
        return Array(changes.suffix(4))
    }

    /// I81: a redo leaves no bound above the lost one, and the lost age on record.
    func checkRedoneCaching(_ changes: [RepeatedChange], in view: KeyView) {
        for case .limitCaching(let id, let lost?) in changes {
            guard let key = view.key(id)?.key else { continue }
            events.note(.cachePolicyRedone)
            let tenant = view.tenant(key.tenant)
            let isKept = !CachePolicy(of: key, tenant: tenant).isLooser(than: lost)
            checker.require(
                isKept && key.longestCacheAge(tenant: tenant) >= lost.maxAge, "I81",
                "a redo has not repeated the cache policy of \(key.name)")
        }
    }

    // MARK: Operators

    private func operateCachePolicies(in placement: SimulationPlan.PlacementPlan) {
        guard phase == .trouble else { return }
        schedule(at: now + random.milliseconds(50..<400)) { self.operateCachePolicies(in: placement) }
        guard checker.groups[placement.group]?.mayLoseItsRows == false, !target.isUpgrading,
            let node = anyNode(in: placement.group, by: random), let view = node.view(of: placement.group),
            view.featureLevel >= FeatureLevel.cachedDataKeys, let key = drawCachedKey(in: view, of: placement)
        else { return }
        let policy = Self.drawCachePolicy(by: random)
        let command: LifecycleCommand =
            switch random.draw(below: 5) {
            case 0, 1: .setTenantCaching(key.tenant, policy)
            case 2: .setCaching(key.name, nil)
            default: .setCaching(key.name, policy)
            }
        request(.lifecycle(command), of: placement.group, at: node)
    }

    /// True for a third of the changes of a state.
    func disregardsCaches(in body: KeyCommand.Body, of group: GroupID, at node: SimulatedNode) -> Bool {
        guard plan.faults.contains(.caches), case .lifecycle(.changeState) = body, let view = node.view(of: group)
        else { return false }
        return view.featureLevel >= FeatureLevel.cachedDataKeys && random.draw(below: 3) == 0
    }

    /// Mostly a key that lives. Destroyed ones are asked for too, because caches outlast them.
    private func drawCachedKey(in view: KeyView, of placement: SimulationPlan.PlacementPlan) -> Key? {
        let tenant = Self.cachedTenants[random.draw(below: Self.cachedTenants.count)]
        let keys = view.keys(withPrefix: "\(placement.name)/\(tenant)/d", limit: 1000).map(\.key)
        guard !keys.isEmpty else { return nil }
        let living = random.draw(below: 3) > 0 ? keys.first(where: { !$0.isDestroyed }) : nil
        return living ?? keys[random.draw(below: keys.count)]
    }

    // MARK: Callers

    private func operateCaches(_ history: CacheHistory, in placement: SimulationPlan.PlacementPlan) {
        guard phase == .trouble else { return }
        schedule(at: now + random.milliseconds(5..<40)) { self.operateCaches(history, in: placement) }
        guard let known = checker.groups[placement.group] else { return }
        history.follow(known)
        let newest = known.wraps.view
        guard let key = drawCachedKey(in: newest, of: placement) else { return }
        if history.seen[key.id]?.generation != key.generation { history.seen[key.id] = (key.generation, now) }
        checkLongestAge(of: key, in: newest, history)
        let cache = history.caches[random.draw(below: history.caches.count)]
        if random.draw(below: 150) == 0 { cache.cutUntil = now + random.milliseconds(500..<6000) }
        let use = cache.entries.use(key.id, at: now)
        if let use { check(useOf: cache.issued[use.secret], of: key, in: newest, history) }
        guard use?.isDue ?? true, cache.asking.insert(key.id).inserted else { return }
        let askedAt = now
        schedule(at: now + random.milliseconds(1..<40)) {
            self.answer(cache, about: key.id, askedAt: askedAt, in: placement.group, history)
        }
    }

    /// Answers as a holder does: from its own rows, as long as those are fresh.
    private func answer(
        _ cache: SimulatedCache, about id: KeyID, askedAt: UInt64, in group: GroupID, _ history: CacheHistory
    ) {
        guard now >= cache.cutUntil, let node = anyNode(in: group, by: random), isFresh(group, at: node),
            let view = node.view(of: group), let key = view.key(id)?.key
        else {
            cache.asking.remove(id)
            return cache.entries.postponeRenewal(of: id, at: now)
        }
        let isAllowed = key.permits(.protect, version: key.primary)
        if !isAllowed, history.granted[id] != nil { events.note(.cacheRenewalRefused) }
        let date = node.clock.date(now)
        let bounds = isAllowed ? key.cacheBounds(of: key.primary, tenant: view.tenant(key.tenant), now: date) : .off
        let dataKey = SimulatedCache.DataKey(version: key.primary, bounds: bounds, askedAt: askedAt)
        if let number = history.followed, checker.groups[group, on: node.replica]?.number == number {
            dataKey.history = number
            let isLongest = bounds.maxAge > history.granted[id]?.age ?? 0
            if isLongest { history.granted[id] = (bounds.maxAge, view.position.index) }
        }
        // Some answers are slower than the age that they allow.
        let delay = random.draw(below: 20) == 0 ? random.milliseconds(500..<2000) : random.milliseconds(1..<40)
        schedule(at: now + delay) { self.deliver(dataKey, of: id, to: cache) }
    }

    private func deliver(_ dataKey: SimulatedCache.DataKey, of id: KeyID, to cache: SimulatedCache) {
        cache.asking.remove(id)
        let grant = CacheGrant(
            askedAt: dataKey.askedAt, maxAgeMilliseconds: dataKey.bounds.maxAge,
            maxMessages: dataKey.bounds.maxMessages)
        guard let grant else { return cache.entries.remove(id) }
        let shares = CacheEntries<KeyID, Int>.renewalShares
        let share = shares.lowerBound + UInt64(random.draw(below: shares.count))
        let place = cache.issued.count
        if cache.entries.store(place, for: id, under: grant, used: 0, renewalShare: share, at: now) {
            cache.issued.append(dataKey)
        }
    }

    // MARK: Checks

    /// Checks a version that an entry has scheduled or destroyed, by the dates that the entry has left.
    func followCachedVersions(entryAt index: LogIndex, of known: GroupHistory) {
        guard case .key(let outcome) = known.outcomes[index], let key = outcome.key, key.caching.longestAge > 0,
            let command = known.applied[index].flatMap({ try? KeyCommandCodec.decode($0.payload) }),
            !command.header.evenIfCached, !key.isDestroyed,
            case .lifecycle(.changeState(_, let number?, let change)) = command.body, change != .compromise,
            let version = key.version(number), version.activatedAt != nil, version.expiry == nil,
            let stop = version.deactivatedAt, let destruction = version.destruction,
            version.state == .destroyed || key.versions.contains(where: { !$0.state.isEnding })
        else { return }
        let ended = destruction.destroyedAt ?? destruction.unusableSince
        checker.require(
            ended >= stop + key.caching.longestAge, "I82",
            "entry \(index.rawValue) has ended version \(number) of \(key.name) while caches may seal under it")
    }

    private func checkLongestAge(of key: Key, in view: KeyView, _ history: CacheHistory) {
        guard let granted = history.granted[key.id], view.position.index >= granted.index else { return }
        let recorded = key.longestCacheAge(tenant: view.tenant(key.tenant))
        checker.require(
            recorded >= granted.age, "I81",
            "\(key.name) was cached for \(granted.age) ms, and its receipts count with \(recorded) ms")
    }

    private func check(useOf dataKey: SimulatedCache.DataKey, of key: Key, in view: KeyView, _ history: CacheHistory) {
        events.note(.cacheServed)
        dataKey.messages += 1
        let bounds = dataKey.bounds
        let isInTime = now < dataKey.askedAt + UInt64(bounds.maxAge) * 1_000_000
        let isInCount = bounds.maxMessages == 0 || dataKey.messages <= bounds.maxMessages
        checker.require(isInTime && isInCount, "I82", "a cache has used a data key of \(key.name) beyond its bounds")
        guard let number = dataKey.history, number == history.followed, key.version(dataKey.version) != nil,
            !key.permits(.process, version: dataKey.version), let since = history.seen[key.id]?.at
        else { return }
        events.note(.cacheOutlivedKey)
        // By true time, the staleness is as long as the slowest clock makes it.
        let staleness = Self.maxStaleness / (machines.map(\.clock.rate).min() ?? 1000) * 1000 + 1_000_000
        let age = UInt64(key.longestCacheAge(tenant: view.tenant(key.tenant))) * 1_000_000
        checker.require(
            now <= since + staleness + age, "I82",
            "a cache has used version \(dataKey.version) of \(key.name) later than its receipt says")
    }
}
