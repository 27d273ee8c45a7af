import FoundationEssentials
import KeyCrypto
import Synchronization
import TestSupport

// swift-crypto has types of the same names; here ours are meant.
typealias CryptoError = KeyCrypto.CryptoError
typealias SharedSecret = KeyCrypto.SharedSecret

/// A generator that always gives the same bytes, as after the restore of a virtual machine.
struct StuckRandom: RandomSource {
    var byte: UInt8 = 0x5A

    func fill(_ buffer: UnsafeMutableRawBufferPointer) throws(CryptoError) {
        for index in buffer.indices { buffer[index] = byte }
    }
}

/// A generator that has failed.
struct BrokenRandom: RandomSource {
    func fill(_ buffer: UnsafeMutableRawBufferPointer) throws(CryptoError) { throw .randomUnavailable }
}

/// A small deterministic generator for test inputs.
struct TestRandom {
    var state: UInt64

    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var z = state
        z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
        z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
        return z ^ (z >> 31)
    }

    mutating func bytes(_ count: Int) -> [UInt8] { (0..<count).map { _ in UInt8(truncatingIfNeeded: next()) } }
}

/// A secret that the test may see.
func secret(_ bytes: [UInt8]) throws -> SecretBytes {
    var bytes = bytes
    return try SecretBytes(wiping: &bytes)
}

func shared(_ bytes: [UInt8]) throws -> SharedSecret { SharedSecret(try secret(bytes)) }

func reveal(_ secret: borrowing SecretBytes) -> [UInt8] { secret.withUnsafeBytes { [UInt8]($0) } }

/// Non-copyable values cannot enter `#expect`; this says what the call threw.
func failure<Value: ~Copyable>(_ body: () throws -> Value) -> CryptoError? {
    do {
        _ = try body()
        return nil
    } catch {
        return error as? CryptoError ?? .libraryFailure("\(error)")
    }
}

/// Lends the bytes of several arrays at once.
func withBuffers<R>(
    _ arrays: [[UInt8]], _ lent: [UnsafeRawBufferPointer] = [], _ body: ([UnsafeRawBufferPointer]) -> R
) -> R {
    guard let first = arrays.first else { return body(lent) }
    return first.withUnsafeBytes { withBuffers(Array(arrays.dropFirst()), lent + [$0], body) }
}

extension [UInt8] {
    /// The bits that may be flipped without `isAccepted` turning false. Of a long message the quick build tries every
    /// ninth bit, which still reaches each place in a byte.
    func acceptedFlips(_ isAccepted: ([UInt8]) throws -> Bool) rethrows -> [Int] {
        let step = count > 512 ? cases(1, quick: 9) : 1
        return try stride(from: 0, to: count * 8, by: step).filter { bit in
            var flipped = self
            flipped[bit / 8] ^= 1 << (bit % 8)
            return try isAccepted(flipped)
        }
    }
}

struct Place {
    var cluster: [UInt8] = [9, 8, 7]
    var placement = "eu"
    var tenant = "acme"
    var keyID = [UInt8](repeating: 3, count: 16)
    var version: UInt32 = 4

    func data(_ context: [(key: String, value: String)] = []) throws -> AssociatedData {
        try AssociatedData(
            cluster: cluster, placement: placement, tenant: tenant, keyID: keyID, version: version,
            context: EncryptionContext(context))
    }
}
