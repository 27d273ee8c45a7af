import CGFShare
package import KeyCrypto
import Synchronization

/// Shamir's scheme over GF(256), by libgfshare.
package enum SecretSharing {
    private static let size = 32
    /// Held while the library works, since its source of randomness is global.
    private static let library = Mutex(())
    /// What that source gives next. Afterwards it gives zeros, with which the library scrubs its memory.
    private static let coefficients = Mutex<SharedSecret?>(nil)

    /// Shares 1 to `count`, of which any `required` give the secret back. The coefficients are derived from secret and
    /// `context`, so that every holder makes the same shares for every backup.
    package static func split(
        _ secret: SharedSecret, into count: Int, required: Int, context: [UInt8]
    ) throws(BackupError) -> [SharedSecret] {
        guard secret.count == size, count < 256, required >= 2, required <= count else {
            throw BackupError("a key of 32 bytes is split among 2 to 255, of whom two or more are required")
        }
        let derived = try secret.derive("shares", context + [UInt8(required)], count: (required - 1) * size)
        var numbers = Array(1...UInt8(count))
        let make = { gfshare_ctx_init_enc(&numbers, UInt32(count), UInt8(required), UInt32(size)) }
        return try withContext(make) {
            state in
            coefficients.withLock { $0 = derived }
            secret.withUnsafeBytes { gfshare_ctx_enc_setsecret(state, pointer($0)) }
            return try (0..<UInt8(count)).map { place in
                try written { gfshare_ctx_enc_getshare(state, place, $0) }
            }
        }
    }

    /// Too few shares, or a wrong one, give another secret and no error: the caller compares a check value.
    package static func combine(_ shares: [(number: UInt8, value: SharedSecret)]) throws(BackupError) -> SharedSecret {
        var numbers = shares.map(\.number)
        guard !numbers.isEmpty, !numbers.contains(0), Set(numbers).count == numbers.count,
            shares.allSatisfy({ $0.value.count == size })
        else { throw BackupError("shares have 32 bytes and different numbers from 1") }
        let make = { gfshare_ctx_init_dec(&numbers, UInt32(shares.count), UInt32(size)) }
        return try withContext(make) { state in
            for (place, share) in shares.enumerated() {
                share.value.withUnsafeBytes { gfshare_ctx_dec_giveshare(state, UInt8(place), pointer($0)) }
            }
            return try written { gfshare_ctx_dec_extract(state, $0) }
        }
    }

    private static func withContext<Value: Sendable>(
        _ make: () -> OpaquePointer?, _ body: (OpaquePointer) throws -> Value
    ) throws(BackupError) -> Value {
        try mapErrors(to: "there is no memory for shares") {
            try library.withLock { _ in
                claviger_gfshare_use { start, count in
                    let output = UnsafeMutableRawBufferPointer(start: start, count: Int(count))
                    output.initializeMemory(as: UInt8.self, repeating: 0)
                    SecretSharing.coefficients.withLock { $0.take() }?.withUnsafeBytes {
                        output.copyBytes(from: $0.prefix(output.count))
                    }
                }
                guard let state = make() else { throw CryptoError.memoryUnavailable }
                defer { gfshare_ctx_free(state) }
                return try body(state)
            }
        }
    }

    /// The library only reads these, and does not declare so.
    private static func pointer(_ bytes: UnsafeRawBufferPointer) -> UnsafeMutablePointer<UInt8>? {
        UnsafeMutableRawPointer(mutating: bytes.baseAddress)?.assumingMemoryBound(to: UInt8.self)
    }

    private static func written(by fill: (UnsafeMutablePointer<UInt8>?) -> Void) throws -> SharedSecret {
        SharedSecret(try SecretBytes(count: size) { fill($0.baseAddress?.assumingMemoryBound(to: UInt8.self)) })
    }
}
