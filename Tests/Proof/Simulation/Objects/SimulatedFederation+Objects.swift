import KeyModel
import KeyReplication
import Raft

/// KMIP clients. They share a few Names, so that each passes from key to key while operators bring keys back.
extension SimulatedFederation {
    private var random: RandomStream { streams[.objects] }

    /// What the third part of such a key's name begins with.
    static let objectPrefix = "kmip-"
    static let objectNames = ["a", "b", "c"]

    func operateObjects() {
        guard phase == .trouble, let group = plan.placements.first?.group else { return }
        schedule(at: now + random.milliseconds(20..<150)) { self.operateObjects() }
        guard checker.groups[group]?.mayLoseItsRows == false, !target.isUpgrading,
            let node = anyNode(in: group, by: random),
            let wrapper = wrapper(at: node, group), wrapper.view.featureLevel >= FeatureLevel.managedObjects,
            let placement = wrapper.view.placement?.placement.name,
            let tenant = try? TenantName(random.draw(below: 2) == 0 ? "beta" : "acme")
        else { return }
        let keys = wrapper.view.keys(withPrefix: "\(placement)/\(tenant)/\(Self.objectPrefix)", limit: 1000)
            .map(\.key).filter { !$0.isDestroyed }
        let place = random.draw(below: max(keys.count, 4))
        guard place < keys.count else {
            if let body = objectCreation(of: tenant, in: placement, by: wrapper) { request(body, of: group, at: node) }
            return
        }
        let usesProfiles = wrapper.view.featureLevel >= FeatureLevel.objectProfiles && random.draw(below: 3) == 0
        let change =
            usesProfiles
            ? changeOfProfiles(to: keys[place], at: node.clock.date(now), by: wrapper)
            : nextChange(ofObject: keys[place], by: wrapper)
        guard let body = change else { return }
        // The service reads the attributes, and names the generation that it has read.
        let generation: UInt64 = if case .object(.setAttributes) = body { keys[place].generation } else { 0 }
        request(body, generation: generation, of: group, at: node)
    }

    private func objectCreation(
        of tenant: TenantName, in placement: PlacementName, by wrapper: SymbolicWrapper
    ) -> KeyCommand.Body? {
        let id = KeyID(high: random.next(), low: random.next())
        guard let name = try? KeyName(placement: placement, tenant: tenant, key: "\(Self.objectPrefix)\(id)"),
            let wrapped = wrapper.makeVersion(of: tenant)
        else { return nil }
        let algorithm = [Algorithm.rawAES256, .secret, .rsa2048][random.draw(below: 3)]
        var creation = KeyCommand.CreateKey(id: id, name: name, algorithm: algorithm, wrapped: wrapped)
        creation.specification.isImported = algorithm == .secret
        creation.specification.isReleasable = algorithm == .secret || algorithm.isRaw && random.draw(below: 2) == 0
        creation.awaitsActivation = random.draw(below: 4) > 0
        creation.object = ObjectRecord(
            ObjectRecord.Part(usageMask: .encrypt, attributes: drawAttributes()),
            publicHalf: algorithm.isRaw ? nil : ObjectRecord.Part(usageMask: .verify, attributes: drawAttributes()),
            secretFormat: algorithm == .secret ? SecretFormat(type: 1, keyFormat: 2) : nil)
        return .createKey(creation)
    }

    private func nextChange(ofObject key: Key, by wrapper: SymbolicWrapper) -> KeyCommand.Body? {
        let changeState = { KeyCommand.Body.lifecycle(.changeState(key.name, version: nil, $0)) }
        guard key.isEnabled else { return .enableKey(key.name) }
        guard !key.versions[0].state.isEnding else {
            let endings = [changeState(.cancelDestruction), changeState(.destroy(evenIfUsed: true)), nil]
            return endings[random.draw(below: endings.count)]
        }
        switch random.draw(below: 10) {
        case 0, 1: return .object(.activate(key.name))
        case 2: return changeState(random.draw(below: 3) == 0 ? .compromise : .deactivate)
        case 3 where key.algorithm.isRaw:
            return wrapper.makeVersion(of: key.tenant).map {
                .rotateKey(key.name, expected: key.generation, wrapped: $0)
            }
        case 3...6:
            let isPublicHalf = !key.algorithm.isRaw && random.draw(below: 2) == 0
            return .object(.setAttributes(key.name, isPublicHalf: isPublicHalf, drawAttributes()))
        default:
            let wait = Int64(1 + random.draw(below: 20)) * Milliseconds.minute
            return changeState(.scheduleDestruction(wait: wait, evenIfUsed: true))
        }
    }

    /// Sets a date that comes within the run, revokes with a reason, or re-keys.
    private func changeOfProfiles(to key: Key, at date: Int64, by wrapper: SymbolicWrapper) -> KeyCommand.Body? {
        switch random.draw(below: 6) {
        case 0: return .object(.revoke(key.name, isCompromised: random.draw(below: 2) == 0, ObjectRevocation(code: 1)))
        case 1...3:
            let kind = ObjectDates.Kind.allCases[random.draw(below: ObjectDates.Kind.allCases.count)]
            return .object(.setDate(key.name, kind, date + Int64(random.draw(below: 2000))))
        default:
            guard key.algorithm == .rawAES256, let record = key.object,
                case .createKey(var creation)? = objectCreation(of: key.tenant, in: key.placement, by: wrapper)
            else { return nil }
            // Some replacements ask to be more releasable than their predecessors.
            creation.specification = KeySpecification(.rawAES256, isReleasable: random.draw(below: 3) == 0)
            creation.tags = key.tags
            creation.object = ObjectRecord(record.main)
            creation.object?.dates = record.dates
            let link = KeyAttribute(name: "Link", type: 8, value: creation.id.bytes)
            creation.replaced = ReplacedObject(key.name, generation: key.generation, link: link)
            return .createKey(creation)
        }
    }

    private func drawAttributes() -> [KeyAttribute] {
        var attributes = [KeyAttribute(name: "x-mark", type: 8, value: [UInt8(random.draw(below: 256))])]
        if random.draw(below: 4) > 0 {
            attributes.add(KeyAttribute(objectName: Self.objectNames[random.draw(below: Self.objectNames.count)]))
        }
        return attributes
    }
}
