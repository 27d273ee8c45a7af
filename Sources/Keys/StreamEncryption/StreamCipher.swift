import Bytes
import Crypto
package import FoundationEssentials

/// Encrypts or decrypts the segments of a stream in order, by Tink's AES-GCM-HKDF streaming (the STREAM construction).
///
/// It does no I/O and calls no node. Each stream derives its key from its own salt, so one data key may serve many
/// streams. Never go on with two copies of an encrypting value: they would use the same nonces.
package struct StreamCipher: Sendable {
    /// Bytes of a data key.
    package static let keySize = 32
    private static let tagSize = 16
    private static let nonceSize = 12

    package let header: StreamHeader
    private let isEncrypting: Bool
    private let key: SymmetricKey
    private var index: UInt32 = 0
    /// Where the next segment begins in the encrypted stream.
    private var offset: UInt64
    private var hasEnded = false

    /// Begins a new stream. The caller writes `header.bytes` before the segments. `associatedData` is not part of the
    /// stream, and a reader must bring it again.
    package init(
        encryptingWith dataKey: Data, wrappedDataKey: [UInt8], segmentSize: Int = StreamHeader.defaultSegmentSize,
        associatedData: [UInt8] = []
    ) throws(StreamError) {
        var generator = SystemRandomNumberGenerator()
        try self.init(
            encryptingWith: dataKey, wrappedDataKey: wrappedDataKey, segmentSize: segmentSize,
            associatedData: associatedData, using: &generator)
    }

    /// Begins a new stream with the salt and nonces that `generator` yields. Only tests pass a predictable one.
    package init(
        encryptingWith dataKey: Data, wrappedDataKey: [UInt8], segmentSize: Int, associatedData: [UInt8] = [],
        using generator: inout some RandomNumberGenerator
    ) throws(StreamError) {
        let header = try StreamHeader(drawingFor: wrappedDataKey, segmentSize: segmentSize, using: &generator)
        try self.init(
            header: header, dataKey: SymmetricKey(data: dataKey), associatedData: associatedData, isEncrypting: true)
    }

    /// Begins to read the segments behind `header`, with the plaintext of its wrapped data key.
    package init(decrypting header: StreamHeader, dataKey: Data, associatedData: [UInt8] = []) throws(StreamError) {
        try self.init(
            header: header, dataKey: SymmetricKey(data: dataKey), associatedData: associatedData, isEncrypting: false)
    }

    init(header: StreamHeader, dataKey: SymmetricKey, associatedData: [UInt8], isEncrypting: Bool) throws(StreamError) {
        guard dataKey.bitCount == 8 * Self.keySize else { throw .invalidDataKey }
        self.header = header
        self.isEncrypting = isEncrypting
        // The envelope states its own length, so no byte can pass between it and the caller's data.
        key = HKDF<SHA256>.deriveKey(
            inputKeyMaterial: dataKey, salt: header.salt, info: header.envelope + associatedData,
            outputByteCount: Self.keySize)
        offset = UInt64(header.bytes.count)
    }

    /// What the output begins with, before its first segment.
    package var preamble: [UInt8] { isEncrypting ? header.bytes : [] }

    /// Bytes of the next segment of input. Only the last segment may be shorter.
    package var inputSize: Int {
        let encryptedSize = header.segmentSize - (index == 0 ? StreamHeader.tinkHeaderSize : 0)
        return isEncrypting ? encryptedSize - Self.tagSize : encryptedSize
    }

    /// Returns the output of the next segment. Plaintext is returned only if it is authentic at this position, and a
    /// stream is complete only after a segment with `isLast`. After an error, all further segments fail.
    package mutating func process(_ segment: UnsafeRawBufferPointer, isLast: Bool) throws(StreamError) -> Data {
        let hasRightSize = isLast ? segment.count <= inputSize : segment.count == inputSize
        guard hasRightSize, !hasEnded else { throw .cipherFailed }
        hasEnded = true
        guard isLast || index < .max else { throw .tooLong }
        let output = isEncrypting ? seal(segment, isLast: isLast) : open(segment, isLast: isLast)
        guard let output else { throw isEncrypting ? .cipherFailed : diagnosis(of: segment, isLast: isLast) }
        if !isLast {
            hasEnded = false
            index += 1
            offset += UInt64(isEncrypting ? output.count : segment.count)
        }
        return output
    }

    private func seal(_ plaintext: UnsafeRawBufferPointer, isLast: Bool) -> Data? {
        let box = try? AES.GCM.seal(plaintext, using: key, nonce: nonce(isLast: isLast))
        return box?.combined?.dropFirst(Self.nonceSize)
    }

    private func open(_ segment: UnsafeRawBufferPointer, isLast: Bool) -> Data? {
        guard segment.count >= Self.tagSize else { return nil }
        let ciphertext = UnsafeRawBufferPointer(rebasing: segment[..<(segment.count - Self.tagSize)])
        let tag = UnsafeRawBufferPointer(rebasing: segment[ciphertext.count...])
        let box = try? AES.GCM.SealedBox(nonce: nonce(isLast: isLast), ciphertext: ciphertext, tag: tag)
        return box.flatMap { try? AES.GCM.open($0, using: key) }
    }

    private func nonce(isLast: Bool) throws -> AES.GCM.Nonce {
        var bytes = header.noncePrefix
        bytes.append(bigEndian: index)
        bytes.append(isLast ? 1 : 0)
        return try AES.GCM.Nonce(data: bytes)
    }

    /// A segment that is authentic with the other value of `isLast` shows a cut or an addition at its end.
    private func diagnosis(of segment: UnsafeRawBufferPointer, isLast: Bool) -> StreamError {
        let end = offset + UInt64(segment.count)
        if segment.count < Self.tagSize { return .truncated(length: end) }
        if open(segment, isLast: !isLast) == nil { return .segmentRejected(offset: offset, isLast: isLast) }
        return isLast ? .truncated(length: end) : .extended(length: end)
    }
}
