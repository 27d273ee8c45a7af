import Bytes
import KeyModel
import KeyReplication
import Raft

/// Descriptions, key policies and certificates, creations that come again, I46 and I62.
extension SimulatedFederation {
    private var random: RandomStream { streams[.resources] }

    // MARK: Asking

    func drawAttachments() -> [KeyAttachment] {
        ResourceHistory.attachedKinds.filter { _ in random.draw(below: 3) > 0 }.map {
            KeyAttachment(kind: $0, body: [UInt8](bigEndian: random.next()))
        }
    }

    func nextAnnotation(of key: Key, in view: KeyView) -> KeyCommand.Body {
        let kind = ResourceHistory.attachedKinds[random.draw(below: ResourceHistory.attachedKinds.count)]
        var id = ResourceID(kind: kind, attachedTo: key.id, of: key.tenant)
        if random.draw(below: 2) == 0 {
            // The version may be destroyed, or may not exist yet.
            let version = 1 + random.draw(below: key.versions.count + 1)
            id = ResourceID(kind: ResourceHistory.certificate, tenant: key.tenant, name: "\(key.id)/\(version)")
        }
        let expected = view.resource(id)?.generation ?? 0
        if expected != 0, random.draw(below: 4) == 0 { return .resources([.delete(id, expectedGeneration: expected)]) }
        return .resources([.put(Resource(id, body: [UInt8](bigEndian: random.next())), expectedGeneration: expected)])
    }

    /// A retry that no idempotency record answers. It has the id of the key, and new material and attachments.
    func repeatedCreation(of key: Key, by wrapper: SymbolicWrapper) -> KeyCommand.Body? {
        let name = random.draw(below: 2) == 0 ? key.name : try? KeyName(parsing: "\(key.name)-again")
        guard let name, let wrapped = wrapper.makeVersion(of: key.tenant) else { return nil }
        var creation = KeyCommand.CreateKey(id: key.id, name: name, algorithm: .aes256, wrapped: wrapped)
        creation.attachments = drawAttachments()
        return .createKey(creation)
    }

    // MARK: Checking

    /// I46: an id makes one key, and only the entry that makes it writes attachments.
    func follow(_ creation: KeyCommand.CreateKey, _ outcome: CommandOutcome, in wraps: WrapHistory) {
        let isRepeated = wraps.resources.createdKeys.contains(creation.id)
        if isRepeated { events.note(.creationRepeated) }
        guard outcome.refusal == nil else { return }
        checker.require(!isRepeated, "I46", "the id of \(creation.name) has made a second key")
        wraps.resources.createdKeys.insert(creation.id)
        for attachment in creation.attachments {
            let id = ResourceID(kind: attachment.kind, tenant: creation.name.tenant, name: "\(creation.id)")
            var resource = Resource(id, body: attachment.body)
            resource.generation = ResourceHistory.unseenGeneration
            wraps.resources.known[id] = ResourceHistory.Known(resource: resource)
        }
    }

    /// I46: an attachment is there as long as its key has a version, and no longer. I62 says the same of a certificate
    /// and its one version.
    func checkAttachments(in wraps: WrapHistory) {
        for id in wraps.resources.known.keys.filter(\.isAttachment).sorted() {
            let invariant = id.kind == ResourceHistory.certificate ? "I62" : "I46"
            guard let row = wraps.view.resource(id) else {
                checker.require(wraps.view.mayHaveDetached(id), invariant, "the attachment \(id.path) has gone early")
                events.note(.attachmentRemoved)
                wraps.resources.known[id] = nil
                continue
            }
            if wraps.resources.known[id]?.resource.generation == ResourceHistory.unseenGeneration {
                wraps.resources.known[id]?.resource.generation = row.generation
                wraps.resources.highestGeneration = max(wraps.resources.highestGeneration, row.generation)
            }
            let hasOwner = wraps.view.owners(of: id)?.contains { $0.state != .destroyed } == true
            checker.require(hasOwner, invariant, "the attachment \(id.path) has outlived what it belongs to")
        }
    }
}

extension ResourceID {
    var isAttachment: Bool { has(.attachedToKey) }
}

extension KeyView {
    /// The versions that an attachment belongs to: one for a certificate, and otherwise all of its key.
    fileprivate func owners(of id: ResourceID) -> [KeyVersion]? {
        let parts = id.name.split(separator: "/").map(String.init)
        guard id.isAttachment, let owner = parts.first.flatMap(KeyID.init(hexadecimal:)) else { return nil }
        return key(owner)?.key.versions.filter { parts.count == 1 || "\($0.number)" == parts[1] }
    }

    /// Whether this is an attachment whose versions have all been destroyed. Outcomes do not tell by which entry.
    func mayHaveDetached(_ id: ResourceID) -> Bool {
        owners(of: id)?.allSatisfy { $0.state == .destroyed || $0.returned != nil } == true
    }
}
