import KeyModel
import KeyReplication
import Raft

/// Clients of the transit engine. They use one name for each tenant, so that it passes from key to key.
extension SimulatedFederation {
    private var random: RandomStream { streams[.transit] }

    /// The third part of that name.
    static let transitName = "t"

    /// Perhaps makes one request, in addition to those about other keys.
    func operateTransit(in group: GroupID) {
        guard !target.isUpgrading, random.draw(below: 2) == 0, let node = anyNode(in: group, by: random),
            let wrapper = wrapper(at: node, group), wrapper.view.featureLevel >= FeatureLevel.transitKeys,
            let tenant = try? TenantName(random.draw(below: 3) == 0 ? "beta" : "acme"),
            let body = nextTransitRequest(of: tenant, in: group, by: wrapper)
        else { return }
        request(body, of: group, at: node)
    }

    /// Nil where the node's rows allow no request.
    private func nextTransitRequest(
        of tenant: TenantName, in group: GroupID, by wrapper: SymbolicWrapper
    ) -> KeyCommand.Body? {
        let view = wrapper.view
        guard let placement = view.placement?.placement.name,
            let name = try? KeyName(placement: placement, tenant: tenant, key: Self.transitName)
        else { return nil }
        let deleted = view.keys(withPrefix: name.prefixOfDeleted, limit: 1000).map(\.key).filter { !$0.isDestroyed }
        if !deleted.isEmpty, random.draw(below: 4) == 0 {
            let key = deleted[random.draw(below: deleted.count)]
            return .lifecycle(.changeState(key.name, version: nil, .cancelDestruction))
        }
        guard let key = view.key(named: name)?.key else { return transitCreation(of: name, by: wrapper) }
        if !key.isEnabled { return .enableKey(name) }
        if random.draw(below: 3) == 0 { tagLater(key, in: group) }
        if let pending = key.pendingVersion, random.draw(below: 4) > 0 { return .activateVersion(name, pending.number) }
        return nextStep(of: key, by: wrapper).map { .transit(TransitCommand($0, of: key.id)) }
    }

    private func transitCreation(of name: KeyName, by wrapper: SymbolicWrapper) -> KeyCommand.Body? {
        let isFromVault = random.draw(below: 2) == 0
        let generated = wrapper.makeVersion(of: name.tenant).map { [TransitCommand.Version(.first, wrapped: $0)] }
        guard let versions = isFromVault ? vaultVersions(after: 0, of: name.tenant, by: wrapper) : generated
        else { return nil }
        var creation = TransitCommand.Creation(
            name: name, specification: KeySpecification(.aes256, isImported: isFromVault), versions: versions)
        creation.settings.isDerived = random.draw(below: 2) == 0
        if isFromVault, random.draw(below: 3) == 0, let last = versions.last {
            creation.settings.awaitedVersion = last.number.rawValue + 1
        }
        creation.change.allowsDeletion = random.draw(below: 4) > 0
        // A key that arrives with two versions is then trimmed next.
        creation.change.floor = versions.last?.number
        creation.change.minimumEncryptionVersion = versions.last?.number.rawValue
        return .transit(TransitCommand(.create(creation), of: KeyID(high: random.next(), low: random.next())))
    }

    private func nextStep(of key: Key, by wrapper: SymbolicWrapper) -> TransitCommand.Step? {
        let wait = Int64(1 + random.draw(below: 20)) * Milliseconds.minute
        if key.floor > key.oldestAvailableVersion { return .trim(below: key.floor, wait: wait) }
        switch random.draw(below: 6) {
        case 0 where key.isFromVault, 2 where key.isHalfMoved:
            return vaultVersions(after: key.versions.count, of: key.tenant, by: wrapper).map {
                .addVersions($0, expectedGeneration: key.generation)
            }
        case 0, 1:
            let number = KeyVersionNumber(UInt32(key.versions.count) + 1)
            return wrapper.makeVersion(of: key.tenant).map { .rotate(number, $0) }
        case 2, 3:
            var change = TransitCommand.Change()
            change.floor = key.primary
            change.minimumEncryptionVersion = key.primary.rawValue
            change.allowsDeletion = true
            return .configure(change)
        default: return .delete(wait: wait)
        }
    }

    /// One or two versions, each perhaps behind a gap.
    private func vaultVersions(after last: Int, of tenant: TenantName, by wrapper: SymbolicWrapper)
        -> [TransitCommand.Version]?
    {
        var versions: [TransitCommand.Version] = []
        var number = UInt32(last)
        for _ in 0...random.draw(below: 2) {
            guard let wrapped = wrapper.makeVersion(of: tenant) else { return nil }
            number += UInt32(1 + random.draw(below: 2))
            versions.append(
                TransitCommand.Version(
                    KeyVersionNumber(number), wrapped: wrapped, createdInVaultAt: Int64(1 + random.draw(below: 1000)),
                    fingerprint: [UInt8](repeating: 1, count: KeyCommand.ImportVersion.fingerprintSize)))
        }
        return versions
    }

    /// A caller who is authorized for the key now, and whose command comes when the name may have passed on.
    private func tagLater(_ key: Key, in group: GroupID) {
        schedule(at: now + random.milliseconds(200..<6000)) {
            guard self.phase == .trouble, self.checker.groups[group]?.mayLoseItsRows == false,
                let node = self.anyNode(in: group, by: self.random),
                node.view(of: group)?.featureLevel ?? 0 >= FeatureLevel.transitKeys
            else { return }
            let body = KeyCommand.Body.setTags(key.name, [KeyTag(key: "owner", value: "\(key.id)")])
            self.request(body, expecting: key.id, of: group, at: node)
        }
    }
}
