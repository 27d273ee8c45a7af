import KeyModel
import KeyReplication
import Raft

/// What accepted entries have said of the keys of KMIP clients, in any history of the placement.
struct ObjectHistory {
    var creations: [KeyID: KeyCommand.CreateKey] = [:]
    /// The keys that were made active, or that a client has activated.
    var activated: Set<KeyID> = []
    /// Each key as the latest entry about it has left it.
    var latest: [KeyID: Key] = [:]
}

/// I58: a Name leads to one object of a tenant, and the indexes show exactly the objects that are not destroyed.
/// I59: a key keeps its specification, masks and place in the order, and a raw key never gets a second version.
/// A replacement is no more releasable than its predecessor.
/// I60: a key that was made pre-active serves nothing, and is not active, before a client has activated it or its
/// Activation Date has come. No key serves what another of its dates forbids.
extension SimulatedFederation {
    func followObjects(entryAt index: LogIndex, of known: GroupHistory) {
        guard case .key(let outcome) = known.outcomes[index],
            let command = known.applied[index].flatMap({ known.wraps.transit.requests[$0.payload] })?.command
        else { return }
        if case .rejected(.coded(let refusal)) = outcome {
            if refusal.reason == .objectNameTaken { events.note(.objectNameRefused) }
            if refusal.reason == .keyNeverRotates { events.note(.rawKeyNotRotated) }
        }
        guard let key = outcome.key, let record = key.object else { return }
        let before = known.wraps.objects.latest.updateValue(key, forKey: key.id)
        if let date = record.dates.activation, key.versions[0].activatedAt == date {
            // The group's clock can be up to a minute ahead of the proposer's.
            let hasCome = date <= command.header.proposedAt + Milliseconds.minute
            let isNew = known.wraps.objects.activated.insert(key.id).inserted
            checker.require(hasCome || !isNew, "I60", "\(key.name) is active before its date")
            events.note(.objectActivatedByDate)
        }
        switch command.body {
        case .createKey(let creation):
            if let replaced = creation.replaced {
                events.note(.objectReplaced)
                let old = known.wraps.objects.creations.values.first { $0.name == replaced.name }
                let mayLeave = old?.specification.isReleasable == true
                checker.require(mayLeave || !key.isReleasable, "I59", "\(key.name) leaves, unlike its predecessor")
            }
            known.wraps.objects.creations[key.id] = creation
            known.wraps.objects.creations[key.id]?.object?.ordinal = record.ordinal
            if !creation.awaitsActivation { known.wraps.objects.activated.insert(key.id) }
        case .object(.activate):
            events.note(.objectActivated)
            known.wraps.objects.activated.insert(key.id)
        case .object(.setAttributes(_, let isPublicHalf, let attributes)):
            let stored = isPublicHalf ? record.publicHalf?.attributes : record.main.attributes
            checker.require(stored == attributes, "I58", "\(key.name) has other attributes than were accepted")
        case .lifecycle(.changeState(_, _, .cancelDestruction)):
            let count = before?.object?.allAttributes.count ?? 0
            if record.allAttributes.count < count { events.note(.objectNameDropped) }
        default: break
        }
    }

    /// `keys` are all keys of the newest rows.
    func checkObjects(among keys: [Key], in wraps: WrapHistory) {
        let objects = keys.filter { wraps.objects.creations[$0.id] != nil }
        for key in objects {
            checkFixedParts(of: key, in: wraps.objects)
            checkDates(of: key)
        }
        for tenant in Set(objects.map(\.tenant)).sorted() {
            let present = objects.filter {
                $0.tenant == tenant && !$0.versions[0].state.isEnding && $0.versions[0].state != .suspended
            }
            checkIndexes(of: tenant, present: present, in: wraps.view)
        }
    }

    private func checkFixedParts(of key: Key, in history: ObjectHistory) {
        guard let creation = history.creations[key.id] else { return }
        let fixed = { (record: ObjectRecord?) in
            [record?.ordinal, (record?.main.usageMask.rawValue).map(UInt64.init), record?.publicHalf.map { _ in 1 }]
        }
        checker.require(
            key.specification == creation.specification && fixed(key.object) == fixed(creation.object), "I59",
            "\(key.name) is not what it was made as")
        checker.require(key.versions.count == 1, "I59", "\(key.name) has got another version")
        guard !history.activated.contains(key.id) else { return }
        let version = key.versions[0]
        checker.require(version.state != .active, "I60", "\(key.name) is active, and nobody has activated it")
        let isUsable = KeyUse.allCases.contains { key.permits($0, version: .first) }
        checker.require(version.state != .awaitingActivation || !isUsable, "I60", "pre-active \(key.name) can be used")
    }

    private func checkDates(of key: Key) {
        func serves(_ action: Action, _ use: KeyUse, at date: Int64) -> Bool {
            key.obstacleInAttributes(to: action, at: date) == nil
                && key.obstacle(to: use, version: .first, at: date) == nil
        }
        for (kind, date) in key.object?.dates.all ?? [] {
            let isBroken =
                switch kind {
                case .activation:
                    key.versions[0].state == .awaitingActivation && serves(.encrypt, .protect, at: date - 1)
                case .processStart: serves(.verify, .process, at: date - 1)
                case .protectStop, .deactivation: serves(.encrypt, .protect, at: date)
                }
            checker.require(!isBroken, "I60", "\(key.name) serves against its \(kind.rawValue)")
        }
    }

    private func checkIndexes(of tenant: TenantName, present: [Key], in view: KeyView) {
        let listed = view.objects(of: tenant, after: nil, limit: .max).map(\.key)
        let ordinals = listed.compactMap(\.object?.ordinal)
        checker.require(
            listed.map(\.id).sorted() == present.map(\.id).sorted() && ordinals == ordinals.sorted(), "I58",
            "the list of the objects of \(tenant) is wrong, or out of order")
        for text in Self.objectNames {
            let name = Array(text.utf8)
            let holders = present.flatMap { key in
                (key.object?.allAttributes ?? []).filter { $0.isObjectName && $0.value == name }.map { _ in key.id }
            }
            checker.require(holders.count <= 1, "I58", "\(holders.count) objects of \(tenant) have the Name \(text)")
            checker.require(
                view.holder(of: ObjectName(name, of: tenant)) == holders.first, "I58",
                "the Name \(text) of \(tenant) leads to the wrong key")
        }
    }
}
