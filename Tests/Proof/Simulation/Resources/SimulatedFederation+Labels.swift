import KeyModel
import KeyReplication
import Raft

/// Hosts of a PKCS #11 token. They share a few labels, and decide by what any node shows them, so their claims meet.
extension SimulatedFederation {
    private var random: RandomStream { streams[.labels] }

    private static let pairPrefix = "pair-"
    /// Two of them are also the names of keys, one of which comes late.
    private static let pairLabels = ["A", "B", "C", "pair-1", "pair-4"].map { Array($0.utf8) }

    func operateLabels() {
        guard phase == .trouble, let group = plan.placements.first?.group else { return }
        schedule(at: now + random.milliseconds(20..<150)) { self.operateLabels() }
        guard checker.groups[group]?.mayLoseItsRows == false, !target.isUpgrading,
            let node = anyNode(in: group, by: random), let wrapper = wrapper(at: node, group),
            let placement = wrapper.view.placement?.placement.name, let tenant = try? TenantName("acme")
        else { return }
        guard wrapper.view.featureLevel >= FeatureLevel.pairLabels else {
            // The other writers first have some time below that level.
            if random.draw(below: 10) == 0 { request(.raiseFeatureLevel(FeatureLevel.pairLabels), of: group, at: node) }
            return
        }
        let keys = wrapper.view.keys(withPrefix: "\(placement)/\(tenant)/\(Self.pairPrefix)", limit: 1000).map(\.key)
        let living = keys.filter { !$0.isDestroyed }
        let place = random.draw(below: max(living.count, 5))
        guard place >= living.count else { return changePair(living[place], in: wrapper.view, of: group, at: node) }
        guard let name = try? KeyName(placement: placement, tenant: tenant, key: "\(Self.pairPrefix)\(keys.count)"),
            let wrapped = wrapper.makeVersion(of: tenant)
        else { return }
        let id = KeyID(high: random.next(), low: random.next())
        var creation = KeyCommand.CreateKey(id: id, name: name, algorithm: .rsa2048, wrapped: wrapped)
        if random.draw(below: 3) > 0 {
            creation.attachments = [KeyAttachment(kind: .pairAttributes, body: PairAttributes(label: drawLabel()).body)]
        }
        request(.createKey(creation), of: group, at: node)
    }

    private func drawLabel() -> [UInt8] { Self.pairLabels[random.draw(below: Self.pairLabels.count)] }

    private func changePair(_ key: Key, in view: KeyView, of group: GroupID, at node: SimulatedNode) {
        if key.isPairThatGetsDeleted, random.draw(below: 2) == 0 {
            let wait = Int64(1 + random.draw(below: 20)) * Milliseconds.minute
            let change: LifecycleCommand.StateChange =
                key.versions[0].state.isEnding ? .cancelDestruction : .scheduleDestruction(wait: wait, evenIfUsed: true)
            return request(.lifecycle(.changeState(key.name, version: nil, change)), of: group, at: node)
        }
        var edit = PairEdit()
        switch random.draw(below: 6) {
        case 0: edit.showsPublicKey = random.draw(below: 2) == 0
        case 1: edit.label = []
        default: edit.label = drawLabel()
        }
        var rows = view.labels
        guard let attributes = try? edit.applied(to: key, in: &rows) else { return }
        let id = PairAttributes.id(of: key)
        let expected = view.resource(id)?.generation ?? 0
        proposeWrite(
            [.put(Resource(id, body: attributes.body), expectedGeneration: expected)], to: group, at: node, by: random)
    }

    /// I110: no two keys show one label, each label leads to its key, and no claim on a label in use was accepted.
    func checkLabels(in view: KeyView) {
        let image = view.image()
        let keys = view.keys(limit: max(1, view.keyCount)).map(\.key)
        let pairs = keys.filter { $0.name.key.hasPrefix(Self.pairPrefix) && !$0.versions[0].state.isEnding }
        var rows = view.labels
        var claimed: Set<[UInt8]> = []
        for key in pairs {
            let shown = rows.label(of: key)
            let holder = rows.key(labelled: PairLabel(shown, of: key.tenant), in: key.placement)
            checker.require(holder?.id == key.id, "I110", "the label of \(key.name) leads to another key, or to none")
            if shown.contains(UInt8(ascii: "~")) { events.note(.labelDisplaced) }
            // Claims meet only if one of the keys was deleted in between, or if a restore has brought it.
            guard !key.isPairThatGetsDeleted, !plan.hasDisaster,
                let row = image.resources.first(where: { $0.id == PairAttributes.id(of: key) }),
                let stored = PairAttributes(body: row.body)?.label, !stored.isEmpty
            else { continue }
            checker.require(claimed.insert(stored).inserted, "I110", "\(key.name) was given another key's label")
        }
    }
}

extension Key {
    /// Hosts delete only the pairs with an even number.
    fileprivate var isPairThatGetsDeleted: Bool { name.key.utf8.last?.isMultiple(of: 2) == true }
}
