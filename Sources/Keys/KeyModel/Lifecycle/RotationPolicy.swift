/// When a key gets a new version by itself: at the first bound that its primary version reaches. Zero is no bound.
package struct RotationPolicy: Hashable, Sendable {
    /// In milliseconds.
    package var age: UInt64
    package var uses: UInt64
    package var bytes: UInt64

    package init(age: UInt64 = 0, uses: UInt64 = 0, bytes: UInt64 = 0) {
        self.age = age
        self.uses = uses
        self.bytes = bytes
    }

    /// The one in force. A tenant's default holds for AES keys only: their ciphertexts name the version, while callers
    /// of other keys have to know of a new one.
    package init(of key: Key, tenant: Tenant?) {
        let inherited = key.algorithm == .aes256 && !key.isImported && key.origin == nil ? tenant?.rotation : nil
        self = key.rotation ?? inherited ?? RotationPolicy()
    }

    /// The bound that asks for a new version now, or nil.
    package func reachedBound(of key: Key, usage: KeyUsage?, now: Int64) -> String? {
        guard key.pendingVersion == nil, key.settled(at: now).permits(.protect, version: key.primary),
            let since = key.rotationAgeStart
        else { return nil }
        // A date far ahead came from a wrong clock, and must not put rotation off.
        if age > 0, (now - since).magnitude >= age { return "age" }
        guard let total = usage?.total(of: key.primary) else { return nil }
        if uses > 0, total.uses >= uses { return "uses" }
        return bytes > 0 && total.bytes >= bytes ? "bytes" : nil
    }

    /// Whether a bound of the other one is higher here, or gone.
    func isLooser(than other: RotationPolicy) -> Bool {
        [(age, other.age), (uses, other.uses), (bytes, other.bytes)].contains { $1 > 0 && ($0 == 0 || $0 > $1) }
    }

    func check() throws(Refusal) {
        guard age == 0 || (UInt64(Milliseconds.hour)...UInt64(3650 * Milliseconds.day)).contains(age) else {
            throw Refusal(.rotationAgeOutOfRange)
        }
    }
}
