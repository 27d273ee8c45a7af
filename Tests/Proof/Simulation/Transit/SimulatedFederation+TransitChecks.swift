import KeyModel
import KeyReplication
import Raft

/// What the accepted entries of a placement say of its transit keys.
struct TransitHistory {
    /// By payload: the commands about such keys, and the true time at which each was asked for.
    var requests: [[UInt8]: (command: KeyCommand, at: UInt64)] = [:]
    /// Whether each key that the transit engine has made is derived.
    var isDerived: [KeyID: Bool] = [:]
}

/// I51: a name leads to one key, and a command reaches only the key that its caller was authorized for.
/// I52: an accepted rotation or import has added its own versions, and they keep their numbers and dates. No
/// version that was made here has the number of one that a move still brings.
extension SimulatedFederation {
    /// Takes in an entry, after its versions were learned.
    func followTransit(entryAt index: LogIndex, of known: GroupHistory) {
        guard case .key(let outcome) = known.outcomes[index], known.wraps.isFollowed,
            let (command, askedAt) = known.applied[index].flatMap({ known.wraps.transit.requests[$0.payload] })
        else { return }
        guard let key = outcome.key else { return noteRefusal(outcome) }
        checker.require(
            command.header.expectedKey ?? key.id == key.id, "I51", "a command for a former key has changed \(key.name)")
        switch command.body {
        case .lifecycle(.changeState(let name, _, .cancelDestruction)) where name.deletedKey != nil:
            events.note(.nameReturned)
            checker.require(key.name.key == Self.transitName, "I51", "\(key.name) has not got its name back")
        case .transit(let transit):
            checker.require(key.id == transit.key, "I51", "a transit command has changed the other key \(key.name)")
            follow(transit.step, of: key, askedAt: askedAt, in: known.wraps)
        default: break
        }
    }

    private func noteRefusal(_ outcome: CommandOutcome) {
        guard case .rejected(.coded(let refusal)) = outcome else { return }
        switch refusal.reason {
        case .keyHalfMoved: events.note(.halfMovedKeyNotRotated)
        case .keyReplaced: events.note(.formerKeyMeant)
        case .nameTakenSinceDeletion: events.note(.nameNotReturned)
        default: break
        }
    }

    private func follow(_ step: TransitCommand.Step, of key: Key, askedAt: UInt64, in wraps: WrapHistory) {
        switch step {
        case .create(let creation):
            wraps.transit.isDerived[key.id] = creation.settings.isDerived
            checkAdded(creation.versions, to: key)
        case .addVersions(let versions, _): checkAdded(versions, to: key)
        case .rotate(let number, let wrapped): checkAdded([TransitCommand.Version(number, wrapped: wrapped)], to: key)
        case .configure: break
        case .trim(let number, let wait):
            events.note(.keyTrimmed)
            allowDestruction(of: key, below: Int(number.rawValue), wait: wait, askedAt: askedAt, in: wraps)
        case .delete(let wait):
            events.note(.keyDeleted)
            checker.require(key.name.key == "\(Self.transitName)~\(key.id)", "I51", "\(key.name) has kept its name")
            allowDestruction(of: key, below: .max, wait: wait, askedAt: askedAt, in: wraps)
        }
    }

    private func checkAdded(_ versions: [TransitCommand.Version], to key: Key) {
        if versions[0].createdInVaultAt != nil { events.note(.versionsFromVault) }
        checker.require(
            key.versions.last?.number == versions.last?.number, "I52", "\(key.name) does not end with its new version")
        for given in versions {
            let stored = key.version(given.number)
            let isSame = stored?.wrapped == given.wrapped && stored?.createdInVaultAt == given.createdInVaultAt
            checker.require(isSame, "I52", "version \(given.number) of \(key.name) is not the one that was sent")
        }
    }

    /// I34 then fails for a version that goes earlier, and for any other version that goes at all.
    private func allowDestruction(of key: Key, below end: Int, wait: Int64, askedAt: UInt64, in wraps: WrapHistory) {
        let fastest = machines.map(\.clock.rate).max() ?? 1000
        let earliest = askedAt + UInt64(wait) * SimulatedClock.millisecond * 1000 / fastest
        for (place, version) in key.versions.enumerated() where version.originalNumber.rawValue < end {
            checker.require(version.state.isEnding, "I51", "version \(version.number) of \(key.name) is not ending")
            guard wraps.versions[key.id]?[place].destructibleFrom == nil else { continue }
            wraps.versions[key.id]?[place].destructibleFrom = earliest
        }
    }

    /// Compares the ways to a key with each other. `keys` are all keys in the order of the view's list.
    func checkTransitKeys(among keys: [Key], in wraps: WrapHistory) {
        let view = wraps.view
        let isOrdered = zip(keys, keys.dropFirst()).allSatisfy { $0.name < $1.name }
        checker.require(isOrdered, "I51", "the list of keys is out of order, or has a name twice")
        for key in keys where key.name.key.hasPrefix(Self.transitName) {
            checker.require(view.key(named: key.name)?.key.id == key.id, "I51", "\(key.name) leads to another key")
            let wasDerived = wraps.transit.isDerived[key.id] ?? key.transit.isDerived
            checker.require(key.transit.isDerived == wasDerived, "I52", "\(key.name) has changed its derivation")
            let awaited = key.versions.prefix(Int(key.transit.awaitedVersion))
            checker.require(awaited.allSatisfy(\.isFromVault), "I52", "\(key.name) was rotated while it was half moved")
            guard key.isDeleted else { continue }
            checker.require(
                view.key(named: key.name.original)?.key.id != key.id, "I51", "\(key.name) still has its former name")
            // Only a restore brings a version back while another key has the name.
            let isUsable = key.versions.contains { $0.state.permits(.process) && $0.returned == nil }
            checker.require(!isUsable, "I51", "the deleted key \(key.name) can be used")
        }
    }
}
