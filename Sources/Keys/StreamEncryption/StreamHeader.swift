import Bytes

/// What precedes the segments of an encrypted stream: our envelope, then the header of Tink's AES-GCM-HKDF streaming.
///
///     envelope   "CLVF" format:u8=1 segmentSize:u32 wrappedDataKey:field
///     Tink       length:u8=40 salt:32 noncePrefix:7
package struct StreamHeader: Hashable, Sendable {
    /// How far the first bytes of a stream go.
    package enum Parsed: Hashable, Sendable {
        /// At least so many more bytes belong to the header.
        case missing(Int)
        case complete(StreamHeader)
    }

    /// The first bytes of every stream. No other ciphertext of this service begins with them.
    package static let magic = Array("CLVF".utf8)
    /// A segment and its copies stay in a core's cache at this size, and its tag adds 0.006 %. It is no multiple of the
    /// page size: buffers would then lie whole pages apart, and AMD's processors copy between those far more slowly.
    package static let defaultSegmentSize = 250 << 10
    /// A reader allocates a segment before it can authenticate anything, so the size is bounded.
    package static let segmentSizes = 64...(4 << 20)
    package static let wrappedDataKeySizes = 1...4096

    static let format: UInt8 = 1
    static let saltSize = 32
    static let noncePrefixSize = 7
    /// Tink counts its header as part of the first segment.
    static let tinkHeaderSize = 1 + saltSize + noncePrefixSize
    /// The magic, the format, the segment size and the length of the wrapped data key.
    private static let fixedSize = 4 + 1 + 4 + 2

    /// Bytes of an encrypted segment, with its tag.
    package let segmentSize: Int
    /// An ordinary ciphertext of the federation, which names the key and its version and is bound to the context.
    package let wrappedDataKey: [UInt8]
    let salt: [UInt8]
    let noncePrefix: [UInt8]

    /// The associated data of the stream begins with these bytes.
    var envelope: [UInt8] {
        var bytes = Self.magic
        bytes.append(Self.format)
        bytes.append(bigEndian: UInt32(segmentSize))
        bytes.append(bigEndian: UInt16(wrappedDataKey.count))
        return bytes + wrappedDataKey
    }

    package var bytes: [UInt8] { envelope + [UInt8(Self.tinkHeaderSize)] + salt + noncePrefix }

    /// Reads the header that `bytes` begin with. A caller that adds only what is missing never reads beyond it.
    package static func parse(_ bytes: [UInt8]) throws(StreamError) -> Parsed {
        guard magic.starts(with: bytes.prefix(magic.count)) else { throw .notAStream }
        var reader = ByteReader(bytes)
        guard reader.expect(magic), let found = reader.integer(UInt8.self) else {
            return .missing(magic.count + 1 - bytes.count)
        }
        guard found == format else { throw .unknownFormat(found) }
        guard let segmentSize = reader.integer(UInt32.self), let keySize = reader.integer(UInt16.self) else {
            return .missing(fixedSize - bytes.count)
        }
        guard segmentSizes.contains(Int(segmentSize)), wrappedDataKeySizes.contains(Int(keySize)) else {
            throw .invalidHeader
        }
        guard let wrappedDataKey = reader.take(Int(keySize)), let tinkLength = reader.integer(UInt8.self),
            let salt = reader.take(saltSize), let noncePrefix = reader.take(noncePrefixSize)
        else { return .missing(fixedSize + Int(keySize) + tinkHeaderSize - bytes.count) }
        guard tinkLength == tinkHeaderSize else { throw .invalidHeader }
        return .complete(
            StreamHeader(
                segmentSize: Int(segmentSize), wrappedDataKey: wrappedDataKey, salt: salt, noncePrefix: noncePrefix))
    }
}

extension StreamHeader {
    /// The header of a new stream, with the salt and nonces that `generator` yields.
    init(drawingFor wrappedDataKey: [UInt8], segmentSize: Int, using generator: inout some RandomNumberGenerator)
        throws(StreamError)
    {
        guard Self.segmentSizes.contains(segmentSize), Self.wrappedDataKeySizes.contains(wrappedDataKey.count) else {
            throw .invalidHeader
        }
        var random: [UInt8] = []
        while random.count < Self.saltSize + Self.noncePrefixSize {
            random.append(bigEndian: generator.next() as UInt64)
        }
        self.init(
            segmentSize: segmentSize, wrappedDataKey: wrappedDataKey, salt: Array(random.prefix(Self.saltSize)),
            noncePrefix: Array(random.suffix(Self.noncePrefixSize)))
    }
}
