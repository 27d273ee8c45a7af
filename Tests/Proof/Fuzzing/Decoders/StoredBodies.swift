import Bytes

extension FuzzedDecoder {
    /// The body of a resource. What is read must be written as a body that reads the same.
    static func body(
        _ name: String, isCanonical: Bool = true, seeds: @escaping @Sendable () throws -> [[UInt8]],
        rewriting rewrite: @escaping @Sendable ([UInt8]) -> [UInt8]?
    ) -> FuzzedDecoder {
        FuzzedDecoder(name, from: "a table", isCanonical: isCanonical, seeds: seeds, decode: rewrite, encode: { $0 })
    }
}

/// Writes seeds for the bodies whose encoders only their own modules can call.
struct BodySeed {
    private(set) var bytes: [UInt8] = [1]

    func numbers<Integer: FixedWidthInteger>(_ numbers: Integer..., as _: Integer.Type) -> BodySeed {
        var seed = self
        for number in numbers { seed.bytes.append(bigEndian: number) }
        return seed
    }

    /// Each text has a length of 16 bits.
    func texts(_ texts: String...) -> BodySeed {
        var seed = self
        for text in texts { seed.bytes += [UInt8](bigEndian: UInt16(text.utf8.count)) + text.utf8 }
        return seed
    }

    func list(of item: String) -> BodySeed { numbers(1, as: UInt16.self).texts(item) }
}
