import KeyCrypto
import Synchronization

/// A slot that has just given the root key back, and is not stored yet.
struct NewSlot {
    let slot: KeyringFile.Slot
    let binding: SealStatus.Binding
}

/// Has each seal show that it refuses a wrong binding. A new seal must. A stored one opens the node in any case.
extension Keyring {
    /// Wraps the root key for a change of seals. `file` is the keyring that the new one replaces.
    func newSlot(
        _ name: String, for root: SharedSecret, replacing file: KeyringFile? = nil, among seals: SealSet
    ) throws(SealError) -> NewSlot {
        try admit(seals.slot(name, for: root, replacing: file), for: root, replacing: file?.slot(name), among: seals)
    }

    /// Refuses a slot whose binding is ignored, unless it replaces one that is no better. Otherwise a node with such a
    /// seal could neither follow its key's rotation nor remove another seal.
    func admit(
        _ slot: KeyringFile.Slot, for root: SharedSecret, replacing former: KeyringFile.Slot?, among seals: SealSet
    ) throws(SealError) -> NewSlot {
        let wrapped = WrappedRoot(bytes: slot.wrapped, isStored: false) { $0.bytes.constantTimeEquals(root.bytes) }
        do throws(SealError) {
            if try seals[slot.name]?.provider.isBound(wrapped) == true { return NewSlot(slot: slot, binding: .holds) }
        } catch {
            throw error.reworded("seal \(slot.name): its test with a wrong binding has no result: \(error)")
        }
        if let former, mayReplace(former, byUnbound: slot) { return NewSlot(slot: slot, binding: .isIgnored) }
        let cause =
            slot.kind.isKeyService
            ? "the service returns the root key for a wrong binding, so it ignores associated data; upgrade it (Vault "
                + "to 1.13 or later), or use another seal"
            : "the token returns the root key for a wrong IV; update the token or its module, or use an RSA key"
        throw SealError(.denied, "seal \(slot.name): \(cause)")
    }

    private func mayReplace(_ former: KeyringFile.Slot, byUnbound slot: KeyringFile.Slot) -> Bool {
        guard former.kind == slot.kind else { return false }
        return switch state.withLock({ $0.bindings[former] }) {
        case .holds: false
        case .isIgnored: true
        // A slot whose version was retired cannot be tested. It excuses its own key, and no other server.
        case .gotNoAnswer, nil: KeyServiceWrap(former)?.keyDigest == KeyServiceWrap(slot)?.keyDigest
        }
    }

    /// Call it for a slot that has just opened. Providers log each refusal, so a binding that held is left alone.
    func testBinding(of slot: KeyringFile.Slot, in file: KeyringFile, among seals: SealSet, evenIfItHeld: Bool) {
        let known = state.withLock { $0.bindings[slot] }
        guard known != .holds || evenIfItHeld, let provider = seals[slot.name]?.provider else { return }
        do throws(SealError) {
            let isBound = try provider.isBound(SealSet.wrappedRoot(slot, of: file))
            state.withLock { $0.bindings[slot] = isBound ? .holds : .isIgnored }
        } catch {
            state.withLock { state in
                state.bindings[slot] = known ?? .gotNoAnswer
                state.changePace(of: slot.name) { $0.postpone(by: error.retryAfter, at: .now) }
            }
        }
    }
}
