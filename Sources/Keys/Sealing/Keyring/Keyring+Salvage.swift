import Dispatch
import Files
import KeyCrypto
import Synchronization

/// Opens the secrets of another disk with a node's own seals. That disk has its own names for its seals, and the name
/// `passphrase` is taken at every node, so each seal is tried wherever its kind fits.
extension Keyring {
    /// Like `beginOpening`, for the copy of a disk. A seal only has to be defined, and need not have been added.
    package func beginSalvage() throws(SealError) {
        let seals = try reload()
        guard let file = state.withLock({ $0.file }) else { return try openDirectly(among: seals) }
        for (definition, provider) in seals.seals {
            let slots = file.slots.filter { $0.kind == definition.kind }
            guard !slots.isEmpty else { continue }
            state.withLock { _ = $0.proving.insert(definition.name) }
            DispatchQueue(label: "claviger.seal").async {
                for slot in slots where !self.isOpen {
                    do throws(SealError) {
                        guard let root = try provider.unwrap(SealSet.wrappedRoot(slot, of: file)) else { continue }
                        try self.accept(root, of: file, by: definition.name) { seals.passphrase(thatOpens: file) }
                    } catch {
                        self.note(.init(problem: error), of: definition.name)
                    }
                }
                self.state.withLock { _ = $0.proving.remove(definition.name) }
            }
        }
    }

    /// The seals of the disk, and why each of the node's own has not opened it. Does not block.
    package var salvageObstacles: String {
        state.withLock { state in
            let slots = state.file?.slots.map { "\($0.name) (\($0.kind))" }.joined(separator: ", ")
            let problems = state.seals.names.compactMap { name in
                let problem = state.proving.contains(name) ? "no answer" : state.proofs[name]?.problem?.description
                return problem.map { "this node's seal \(name): \($0)" }
            }
            return (["the disk's seals: \(slots ?? "one passphrase")"] + problems).joined(separator: "; ")
        }
    }

    /// Without a keyring, only a sealed file shows which seal is the right one.
    private func openDirectly(among seals: SealSet) throws(SealError) {
        // `NodeKeys` would make a new key in place of a missing one.
        guard TextFile.exists("\(settings.directory)/\(NodeKeys.fileName)") else { return }
        func accepts(_ seal: any Seal) -> Bool {
            guard (try? NodeKeys(directory: settings.directory, seal: seal)) != nil else { return false }
            state.withLock { $0.direct = seal }
            return true
        }
        for (definition, provider) in seals.seals {
            guard let passphrase = provider as? PassphraseProvider else { continue }
            do throws(SealError) {
                if accepts(try passphrase.seal()) { return }
                throw passphrase.rejection
            } catch {
                note(.init(problem: error), of: definition.name)
            }
        }
        guard TextFile.exists(settings.developmentKeyPath) else { return }
        _ = try SealError.catching {
            accepts(try DevFileSeal(path: settings.developmentKeyPath, isProduction: settings.isProduction))
        }
    }
}

extension SealSet {
    /// The passphrase that the keyring's node had on its command line.
    fileprivate func passphrase(thatOpens file: KeyringFile) -> PassphraseProvider? {
        guard let slot = file.slot(SealDefinition.passphraseName) else { return nil }
        return seals.compactMap { $0.provider as? PassphraseProvider }.first { (try? $0.open(slot.wrapped)) != nil }
    }
}
