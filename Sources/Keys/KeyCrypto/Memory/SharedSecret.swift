import Synchronization

/// A secret that many threads hold at once, such as a cached key version. Wiped with its last reference; prints as
/// `redacted`.
package final class SharedSecret: Sendable, Redacted {
    private static let made = Atomic<UInt64>(0)

    package let bytes: SecretBytes
    /// Tells this secret from every other one of the process, without keeping it alive.
    let serial = SharedSecret.made.add(1, ordering: .relaxed).newValue
    /// The private key that the bytes encode, once parsed. It is kept here so that it ends with them.
    let parsed = Mutex<EVPKey?>(nil)

    package init(_ bytes: consuming SecretBytes) { self.bytes = bytes }

    /// A second locked copy of `other`, with a life of its own.
    package init(copying other: borrowing SecretBytes) throws(CryptoError) {
        bytes = try other.withUnsafeBytes { (source) throws(CryptoError) in try SecretBytes(copying: source) }
    }

    /// A locked copy of bytes that the caller goes on to own, and to wipe.
    package init(copying other: [UInt8]) throws(CryptoError) {
        bytes = try other.withRawBytes { (source) throws(CryptoError) in try SecretBytes(copying: source) }
    }

    /// A copy in ordinary memory, for a secret that is a call's answer.
    package func revealed() -> [UInt8] { withUnsafeBytes { [UInt8]($0) } }

    package var count: Int { bytes.count }

    /// Lends the bytes for the length of `body`; they must not leave it.
    package func withUnsafeBytes<R: ~Copyable, E: Error>(
        _ body: (UnsafeRawBufferPointer) throws(E) -> R
    ) throws(E) -> R {
        try bytes.withUnsafeBytes(body)
    }
}

/// Prints the name of its type and nothing that it holds.
package protocol Redacted: CustomStringConvertible, CustomReflectable {}

extension Redacted {
    package var description: String { "\(Self.self)(redacted)" }
    package var customMirror: Mirror { Mirror(self, children: [], displayStyle: .class) }
}
