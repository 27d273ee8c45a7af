import KeyCrypto
import Synchronization

/// Changes of a node's seals. Each is one replacement of the keyring, so that a crash leaves the seals of before or
/// those of after, and every file opens with either.
extension Keyring {
    /// Takes the means to write the node's sealed files anew, and completes a change that was interrupted.
    package func attach(reseal: @escaping @Sendable () throws -> Void) throws(SealError) {
        writer.withLock { $0.reseal = reseal }
        try complete()
    }

    /// Completes a change that a failed write has left unfinished, if there is one. It also writes the keyring again if
    /// a copy was lost or damaged: seals are proved with the one in memory, and a start reads the disk.
    package func complete() throws(SealError) {
        try writer.withLock { (writer) throws(SealError) in
            if let file = state.withLock({ $0.file }) {
                let stored = try? KeyringFile.load(from: settings.directory)
                let isIntact = stored?.file == file && stored?.isMirrored == true
                if !isIntact { state.withLock { $0.isMirrored = false } }
            }
            try finish(&writer)
        }
    }

    /// Adds a seal of the files once it has given the root key back. The others need not answer, so a node whose only
    /// HSM is gone can be saved while it runs.
    package func add(_ name: String) throws(SealError) {
        try change { (writer, seals) throws(SealError) in
            guard !enrolled.contains(name) else { throw SealError(.refused, "the node already has the seal \(name)") }
            guard enrolled.count < SealDefinition.limit else {
                throw SealError(.refused, "a node may have at most \(SealDefinition.limit) seals")
            }
            seals[name]?.provider.reset()
            let (file, present) = state.withLock { ($0.file, $0.root) }
            let root = if let present { present } else { try Self.newRootKey() }
            let new = try newSlot(name, for: root, among: seals)
            if let file {
                try commit(file.slots + [new.slot], proved: [new], root: root, predecessor: nil, &writer)
            } else {
                try convert(to: root, adding: [new], seals, &writer)
            }
        }
    }

    /// Makes a new root key under all seals but these, as their files stand now. Each of them has to answer. A removed
    /// seal, or a former passphrase, then opens nothing that is written later, even with a copy of the old keyring.
    package func rotate(removing names: [String] = []) throws(SealError) {
        try change { (writer, seals) throws(SealError) in
            try checkAreEnrolled(names)
            let remaining = enrolled.filter { !names.contains($0) }
            guard remaining != [SealDefinition.developmentName] else {
                throw SealError(
                    .refused, "the development file cannot be the only remaining seal; add a seal to replace it")
            }
            for name in remaining { seals[name]?.provider.reset() }
            let root = try Self.newRootKey()
            let present = state.withLock { $0.file }
            let proved = try remaining.map { (name) throws(SealError) in
                try newSlot(name, for: root, replacing: present, among: seals)
            }
            let slots = proved.map(\.slot)
            try Self.checkOpensAlone(slots)
            do throws(SealError) {
                if !hasRootKey { try convert(to: Self.newRootKey(), adding: [], seals, &writer) }
            } catch {
                // Whatever became of this first step, the seals are still those of before.
                throw SealError(error.code == .incomplete ? .unavailable : error.code, error.description)
            }
            let former = state.withLock { $0.root }.map(KeyringFile.Predecessor.rootKey)
            try commit(slots, proved: proved, root: root, predecessor: former, &writer)
        }
    }

    /// The keyring of a node that has no secrets yet.
    func create(under seals: SealSet) throws(SealError) {
        for (definition, _) in seals.seals where !isProofDue(definition) {
            if let problem = state.withLock({ $0.proofs[definition.name]?.problem }) { throw problem }
        }
        let root = try Self.newRootKey()
        let proved = try seals.seals.map { (seal) throws(SealError) in
            let name = seal.definition.name
            do throws(SealError) {
                let new = try newSlot(name, for: root, among: seals)
                if new.slot.kind.isKeyService { note(.init(), of: name) }
                return new
            } catch {
                if seal.definition.kind.isKeyService { note(.init(problem: error), of: name) }
                throw error
            }
        }
        try writer.withLock { (writer) throws(SealError) in
            try commit(proved.map(\.slot), proved: proved, root: root, predecessor: nil, &writer)
        }
    }

    /// Puts a slot that has opened in the place of another for the same root key. Returns false, and changes nothing,
    /// if another change has replaced that one meanwhile.
    func replace(_ former: KeyringFile.Slot, with new: NewSlot) throws(SealError) -> Bool {
        try writer.withLock { (writer) throws(SealError) in
            try finish(&writer)
            let (file, root) = state.withLock { ($0.file, $0.root) }
            guard let file, let root, file.slots.contains(former) else { return false }
            try commit(
                file.slots.map { $0 == former ? new.slot : $0 }, proved: [new], root: root, predecessor: nil, &writer)
            return true
        }
    }

    private func change(_ body: (inout Writer, SealSet) throws(SealError) -> Void) throws(SealError) {
        try writer.withLock { (writer) throws(SealError) in
            guard writer.reseal != nil else { throw SealError(.refused, "the node is sealed, or still starting") }
            try finish(&writer)
            try body(&writer, try reload())
        }
    }

    /// Puts a root key between the files and the seal that they are under. A passphrase stays one of the seals, and
    /// the development file does not.
    private func convert(
        to root: SharedSecret, adding added: [NewSlot], _ seals: SealSet, _ writer: inout Writer
    ) throws(SealError) {
        var slots = added.map(\.slot)
        if let passphrase = state.withLock({ $0.direct }) as? PassphraseSeal {
            try seals.passphrase?.file.checkIsApart()
            let wrapped = try SealError.catching { try passphrase.seal(root.bytes, label: PassphraseProvider.label) }
            slots.insert(.init(name: SealDefinition.passphraseName, kind: .passphrase, wrapped: wrapped), at: 0)
        }
        try commit(slots, proved: added, root: root, predecessor: .directSeal, &writer)
    }

    private func commit(
        _ slots: [KeyringFile.Slot], proved: [NewSlot], root: SharedSecret,
        predecessor: KeyringFile.Predecessor?, _ writer: inout Writer
    ) throws(SealError) {
        try Self.checkOpensAlone(slots)
        do throws(SealError) {
            try save(slots, root: root, predecessor: predecessor, &writer)
        } catch {
            // One copy may be new. If taking that back fails too, `complete` tries again.
            try? finish(&writer)
            throw error
        }
        for new in proved {
            let slot = new.slot
            state.withLock { $0.bindings[slot] = new.binding }
            note(.init(provedAt: slot.kind == .escrow ? nil : .now), of: slot.name)
            if slot.kind.isKeyService { noteRewrap(problem: nil, of: slot.name) }
        }
        do throws(SealError) {
            try finish(&writer)
        } catch {
            throw SealError(.incomplete, error.description)
        }
    }

    /// Moves every file under the present root key, and only then lets the keyring forget what was before.
    private func finish(_ writer: inout Writer) throws(SealError) {
        let now = state.withLock { $0 }
        guard let reseal = writer.reseal else { return }
        guard let file = now.file, let root = now.root else {
            // A first keyring that was not written whole, and that no file depends on.
            if !now.isMirrored { try KeyringFile.discard(in: settings.directory) }
            return state.withLock { $0.isMirrored = true }
        }
        // Both copies lead to the root key before a file depends on it.
        if !now.isMirrored { try save(file.slots, root: root, predecessor: now.predecessor, &writer) }
        guard now.predecessor != nil else { return }
        try SealError.catching {
            try reseal()
            try SecretFile.erase(settings.developmentKeyPath)
        }
        try save(file.slots, root: root, predecessor: nil, &writer)
    }

    private func save(
        _ slots: [KeyringFile.Slot], root: SharedSecret, predecessor: KeyringFile.Predecessor?, _ writer: inout Writer
    ) throws(SealError) {
        writer.generation += 1
        let generation = writer.generation
        // A write that fails may have replaced one copy, which the next one then takes back.
        state.withLock { $0.isMirrored = false }
        let file = try SealError.catching {
            let file = try KeyringFile(generation: generation, slots: slots, root: root, predecessor: predecessor)
            try file.save(in: settings.directory)
            return file
        }
        state.withLock { state in
            state.file = file
            state.root = root
            state.predecessor = predecessor
            state.isMirrored = true
            if predecessor == nil { state.direct = nil }
            state.proofs = state.proofs.filter { proof in slots.contains { $0.name == proof.key } }
            state.bindings = state.bindings.filter { slots.contains($0.key) }
        }
    }

    private static func checkOpensAlone(_ slots: [KeyringFile.Slot]) throws(SealError) {
        guard slots.allSatisfy({ $0.kind == .escrow }) else { return }
        throw SealError(
            .refused, "a node requires a seal that opens automatically: an HSM, a key service or a passphrase")
    }

    private static func newRootKey() throws(SealError) -> SharedSecret {
        try SealError.catching { SharedSecret(try SystemRandom().secret(KeyringFile.rootKeySize)) }
    }
}
