import Bytes
import KeyModel
import KeyReplication
import Raft

/// Descriptions and key policies, creations that come again, and I46.
extension SimulatedFederation {
    // MARK: Asking

    func drawAttachments() -> [KeyAttachment] {
        ResourceHistory.attachedKinds.filter { _ in random.draw(below: 3) > 0 }.map {
            KeyAttachment(kind: $0, body: [UInt8](bigEndian: random.next()))
        }
    }

    func nextAnnotation(of key: Key, in view: KeyView) -> KeyCommand.Body {
        let kind = ResourceHistory.attachedKinds[random.draw(below: ResourceHistory.attachedKinds.count)]
        let id = ResourceID(kind: kind, attachedTo: key.id, of: key.tenant)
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

    /// I46: an attachment is there as long as its key has a version, and no longer.
    func checkAttachments(in wraps: WrapHistory) {
        for id in wraps.resources.known.keys.filter(\.isAttachment).sorted() {
            guard let row = wraps.view.resource(id) else {
                checker.require(wraps.view.mayHaveDetached(id), "I46", "a living key lacks its attachment \(id.path)")
                events.note(.attachmentRemoved)
                wraps.resources.known[id] = nil
                continue
            }
            if wraps.resources.known[id]?.resource.generation == ResourceHistory.unseenGeneration {
                wraps.resources.known[id]?.resource.generation = row.generation
                wraps.resources.highestGeneration = max(wraps.resources.highestGeneration, row.generation)
            }
            let hasKey = wraps.view.owner(of: id)?.versions.contains { $0.state != .destroyed } == true
            checker.require(hasKey, "I46", "the attachment \(id.path) has outlived its key")
        }
    }
}

extension ResourceID {
    var isAttachment: Bool { has(.attachedToKey) }
}

extension KeyView {
    fileprivate func owner(of id: ResourceID) -> Key? {
        id.isAttachment ? KeyID(hexadecimal: id.name).flatMap { key($0)?.key } : nil
    }

    /// Whether this is an attachment whose key has had each version destroyed. Outcomes do not tell by which entry.
    func mayHaveDetached(_ id: ResourceID) -> Bool {
        owner(of: id)?.versions.allSatisfy { $0.state == .destroyed || $0.returned != nil } == true
    }
}
