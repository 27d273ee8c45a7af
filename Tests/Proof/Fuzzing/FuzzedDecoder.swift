import Bytes
import Glibc

/// What became of an input. Both are good ends.
package enum FuzzVerdict: Hashable, Sendable { case accepted, refused }

/// A promise that a decoder broke on some input.
package struct FuzzFinding: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String
    init(_ description: String) { self.description = description }
}

/// A decoder of bytes from outside, with values that its own encoder wrote and with what must hold for every input:
/// not to trap is the least of it.
package struct FuzzedDecoder: Sendable {
    /// Names its folder in the corpus, too.
    package let name: String
    package let origin: String
    let shape: InputShape
    /// Bytes of the largest input that is tried.
    let limit: Int
    /// Whether the seeds are the same in every process; others are kept as files and made once.
    package let hasFixedSeeds: Bool
    private let makeSeeds: @Sendable () throws -> [[UInt8]]
    private let examination: @Sendable ([UInt8]) throws -> FuzzVerdict

    init(
        _ name: String, from origin: String, shape: InputShape = .bytes, limit: Int = 16 << 10,
        hasFixedSeeds: Bool = true, seeds: @escaping @Sendable () throws -> [[UInt8]],
        examine: @escaping @Sendable ([UInt8]) throws -> FuzzVerdict
    ) {
        self.name = name
        self.origin = origin
        self.shape = shape
        self.limit = limit
        self.hasFixedSeeds = hasFixedSeeds
        makeSeeds = seeds
        examination = examine
    }

    /// For a decoder with an encoder: what is decoded gives the same value again, and the same bytes where the format
    /// is canonical.
    package init<Value: Equatable & SendableMetatype>(
        _ name: String, from origin: String, shape: InputShape = .bytes, limit: Int = 16 << 10, isCanonical: Bool,
        seeds: @escaping @Sendable () throws -> [[UInt8]], decode: @escaping @Sendable ([UInt8]) throws -> Value?,
        encode: @escaping @Sendable (Value) throws -> [UInt8],
        and further: @escaping @Sendable (Value) throws -> Void = { _ in }
    ) {
        self.init(name, from: origin, shape: shape, limit: limit, seeds: seeds) { input in
            guard let value = Self.decoded(input, decode) else { return .refused }
            let bytes = try Self.proven("what was decoded cannot be encoded") { try encode(value) }
            if isCanonical, bytes != input { throw FuzzFinding("other bytes: \(Hexadecimal.encode(bytes))") }
            guard let again = Self.decoded(bytes, decode) else {
                throw FuzzFinding("its own encoding is refused: \(Hexadecimal.encode(bytes))")
            }
            guard again == value else { throw FuzzFinding("another value comes back: \(Hexadecimal.encode(bytes))") }
            guard try encode(again) == bytes else { throw FuzzFinding("equal values have two encodings") }
            try further(value)
            return .accepted
        }
    }

    /// Bytes that the project's own encoders wrote.
    package func seeds() throws -> [[UInt8]] { try makeSeeds() }

    /// Decodes the input and looks at what comes of it. Throws a `FuzzFinding`.
    @discardableResult
    package func examine(_ input: [UInt8]) throws(FuzzFinding) -> FuzzVerdict {
        do {
            return try examination(input)
        } catch let finding as FuzzFinding {
            throw finding
        } catch {
            throw FuzzFinding("an error that is no refusal: \(error)")
        }
    }

    static func decoded<Value>(_ input: [UInt8], _ decode: ([UInt8]) throws -> Value?) -> Value? {
        // Any error is a refusal; which one it is, the tests of the format say.
        (try? decode(input)) ?? nil
    }

    static func proven<Value>(_ claim: String, _ body: () throws -> Value) throws(FuzzFinding) -> Value {
        do {
            return try body()
        } catch {
            throw FuzzFinding("\(claim): \(error)")
        }
    }
}

extension FuzzedDecoder {
    /// Every decoder of bytes that this program did not just write itself.
    package static let all: [FuzzedDecoder] =
        ConsensusDecoders.all + DiskDecoders.all + KeyDecoders.all + CryptoDecoders.all + CertificateDecoders.all
        + TokenDecoders.all
        + DocumentDecoders.all + NetworkDecoders.all + RequestDecoders.all + BackupDecoders.all + KeyFormatDecoders.all
        + CacheDecoders.all
        + StreamDecoders.all + AWSDecoders.all + VaultDecoders.all + KubernetesDecoders.all + TTLVDecoders.all
        + KMIPDecoders.all + TraceDecoders.all + EnrollmentDecoders.all + RegionDecoders.all

    /// The decoder of this name, those that are wrong on purpose among them.
    package static func named(_ name: String) -> FuzzedDecoder? { (all + mistaken).first { $0.name == name } }
}

/// Decoders that are wrong on purpose, to prove that a run finds a trap, a hang, an allocation and a wrong answer. Each
/// goes wrong behind four bytes that only coverage leads to.
extension FuzzedDecoder {
    package static let mistaken = [
        wrong("mistaken-trap") { bytes in
            // The index is beyond the end.
            bytes[bytes.count + Int(bytes[4])] == 0 ? .accepted : .refused
        },
        wrong("mistaken-hang") { bytes in
            var value = UInt64(bytes[4]) | 1
            // An odd number stays odd. The call keeps the compiler from seeing that nothing comes of it.
            while value & 1 == 1 {
                value = value &* 3
                sched_yield()
            }
            return .accepted
        },
        wrong("mistaken-size") { bytes in
            // What a length field says is believed.
            let believed = [UInt8](repeating: bytes[4], count: 128 << 20)
            return believed.withUnsafeBytes { Glibc.write(-1, $0.baseAddress, 1) } < 0 ? .refused : .accepted
        },
        wrong("mistaken-answer") { bytes throws(FuzzFinding) in throw FuzzFinding("\(bytes.count) is no answer") },
    ]

    private static func wrong(
        _ name: String, _ mistake: @escaping @Sendable ([UInt8]) throws -> FuzzVerdict
    ) -> FuzzedDecoder {
        FuzzedDecoder(
            name, from: "nobody", limit: 64, seeds: { [[0, 0, 0, 0, 0, 0]] },
            examine: { bytes in
                guard bytes.count > 4, bytes[0] == 0x43, bytes[1] == 0x4C else { return .refused }
                guard bytes[2] == 0x56, bytes[3] == 0x47 else { return .refused }
                return try mistake(bytes)
            })
    }
}
