/// Begins and ends subscriptions, and wipes their copies.
extension KeyStateMachine {
    static func subscription<Table: KeyTable>(_ name: KeyName, in table: inout Table) -> Subscription? {
        Subscription(stored: table.resource(Subscription.id(of: name))).flatMap { $0.name == name ? $0 : nil }
    }

    static func subscriptions<Table: KeyTable>(in table: inout Table) -> [Subscription] {
        table.resources(of: .subscription).compactMap(Subscription.init(stored:))
    }

    static func copy<Table: KeyTable>(of subscription: Subscription, in table: inout Table) -> Key? {
        subscription.key.flatMap { table.key($0) }.flatMap { subscription.hasMade($0) ? $0 : nil }
    }

    static func put<Table: KeyTable>(_ subscription: Subscription, now: Int64, in table: inout Table) {
        var resource = Resource(Subscription.id(of: subscription.name), body: subscription.body)
        resource.generation = nextResourceGeneration(now: now, in: &table)
        table.put(resource)
    }

    /// The owner knows one subscription of a partner to a key, so a placement has one too. A new one replaces one that
    /// was wiped, and takes over its reports. Asking for the present one again changes nothing.
    static func subscribe<Table: KeyTable>(
        _ name: KeyName, partner: String, source: KeyName, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        try checkTakesNewKey(name, in: &table)
        let site = try site(of: partner, in: &table)
        guard source.deletedKey == nil else { throw Refusal(.malformedKeyPart) }
        guard source.placement == site.placement else {
            throw Refusal(.sourceOutsidePartner, .name(partner), .placement(site.placement))
        }
        guard table.tenant(name.tenant)?.current != nil else { throw Refusal(.tenantHasNoKey, .tenant(name.tenant)) }
        let all = subscriptions(in: &table)
        let earlier = all.first { $0.cluster == site.cluster && $0.source == source }
        if let earlier, earlier.wipe == nil, earlier.name == name, earlier.partner == partner { return .accepted }
        if let earlier, earlier.wipe == nil || earlier.name != name && !earlier.isRemoved {
            // The other subscription may be that of a tenant whose names the caller must not see.
            throw Refusal(.alreadySubscribed, .key(source))
        }
        if earlier?.name != name, let other = subscription(name, in: &table) {
            if other.isRemoved { throw Refusal(.wipeStillReported, .key(name)) }
            throw Refusal(.subscribedToOtherKey, .key(name), .key(other.source), .name(other.partner))
        }
        let wiped = earlier.flatMap { copy(of: $0, in: &table) }
        guard table.key(named: name)?.id == wiped?.id else { throw Refusal(.keyExists, .key(name)) }
        try checkNoResourceHas(name, in: &table)
        guard earlier != nil || all.count < Subscription.maximumCount else {
            throw Refusal(.tooManySubscriptions, .count(Subscription.maximumCount))
        }

        if var wiped { try freeName(of: &wiped, in: &table) }
        if let earlier { table.removeResource(Subscription.id(of: earlier.name)) }
        var subscription = Subscription(
            name: name, partner: partner, cluster: site.cluster, source: source, createdAt: now,
            serial: nextResourceGeneration(now: now, in: &table))
        if let earlier, earlier.pulls { subscription.createdAt = min(earlier.createdAt, now) }
        put(subscription, now: now, in: &table)
        return .accepted
    }

    /// The subscription, unless something stands in the way of its removal. Changes nothing, so the gate asks too.
    static func removable<Table: KeyTable>(_ name: KeyName, evenIfUsed: Bool, now: Int64, in table: inout Table)
        throws(Refusal) -> Subscription
    {
        guard let subscription = subscription(name, in: &table) else { throw Refusal(.noSuchSubscription, .key(name)) }
        guard let copy = copy(of: subscription, in: &table) else { return subscription }
        let held = copy.heldVersions
        try clusterRecords(of: copy, in: &table).validateUnneeded(held, of: copy, overriding: [])
        if !evenIfUsed { try checkUnused(held, of: copy, now: now, in: &table) }
        return subscription
    }

    static func remove<Table: KeyTable>(
        _ subscription: Subscription, reportsWipe: Bool, index: UInt64, now: Int64, in table: inout Table
    ) throws(Refusal) -> CommandOutcome {
        var subscription = subscription
        if subscription.wipe == nil { try wipe(&subscription, for: .removed, index: index, now: now, in: &table) }
        if var copy = copy(of: subscription, in: &table) {
            try freeName(of: &copy, in: &table)
            table.setGrants([], on: copy.id)
        }
        subscription.isRemoved = true
        if reportsWipe, subscription.pulls {
            put(subscription, now: now, in: &table)
        } else {
            table.removeResource(Subscription.id(of: subscription.name))
        }
        return .accepted
    }

    /// The row of a wiped copy stays for its receipts, under the name that a deleted key has.
    private static func freeName<Table: KeyTable>(of copy: inout Key, in table: inout Table) throws(Refusal) {
        copy.name = copy.name.deleted(copy.id)
        _ = try update(&copy, in: &table)
    }

    /// Destroys the copy, if there is one, and has every key replaced that may wrap what a pull has brought. The caller
    /// stores the subscription.
    static func wipe<Table: KeyTable>(
        _ subscription: inout Subscription, for cause: Subscription.WipeCause, index: UInt64, now: Int64,
        in table: inout Table
    ) throws(Refusal) {
        guard let epoch = table.epochStatus().current else { throw Refusal(.keyHierarchyBroken) }
        if let copy = copy(of: subscription, in: &table) { _ = try destroyWhole(copy, now: now, in: &table) }
        replaceKeys(of: subscription.name.tenant, upTo: epoch, in: &table)
        let retention = table.lifecycle().settings.backupRetention
        let destruction = Destruction(at: now, lastEpoch: epoch, backupRetention: retention)
        subscription.wipe = Subscription.Wipe(cause: cause, destruction: destruction)
        subscription.changeIndex = index
    }

    static func wipeLapsed<Table: KeyTable>(_ copy: Key, index: UInt64, now: Int64, in table: inout Table)
        throws(Refusal) -> CommandOutcome
    {
        guard var subscription = subscription(copy.name, in: &table), subscription.hasMade(copy) else {
            return try destroyWhole(copy, now: now, in: &table)
        }
        try wipe(&subscription, for: .lapsed, index: index, now: now, in: &table)
        put(subscription, now: now, in: &table)
        return .updated(table.key(copy.id) ?? copy)
    }

    private static func destroyWhole<Table: KeyTable>(_ copy: Key, now: Int64, in table: inout Table) throws(Refusal)
        -> CommandOutcome
    {
        var copy = copy
        copy.origin?.lease = nil
        copy.origin?.hasLapsed = false
        let living = copy.versions.filter { $0.state != .destroyed }.map(\.number)
        return try destroy(living, of: copy, now: now, in: &table)
    }

    /// A copy serves only while neither side has disabled it. The subscription keeps this side's word, so that neither
    /// a pull nor a restore undoes it.
    static func setCopyEnabled<Table: KeyTable>(_ isEnabled: Bool, _ copy: Key, now: Int64, in table: inout Table)
        throws(Refusal)
    {
        guard var subscription = subscription(copy.name, in: &table), subscription.hasMade(copy) else { return }
        if isEnabled, subscription.isDisabledByOwner {
            throw Refusal(.copyDisabledByOwner, .key(copy.name), .name(subscription.partner))
        }
        guard subscription.isDisabledHere == isEnabled else { return }
        subscription.isDisabledHere = !isEnabled
        put(subscription, now: now, in: &table)
    }
}

extension Key {
    /// The versions whose material the placement has.
    package var heldVersions: [KeyVersionNumber] { versions.filter { $0.wrapped != nil }.map(\.number) }
}
