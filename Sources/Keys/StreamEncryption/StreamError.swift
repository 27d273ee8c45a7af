/// Why a stream cannot be encrypted or decrypted. Offsets count bytes from the start of the encrypted stream.
package enum StreamError: Error, Hashable, Sendable, CustomStringConvertible {
    case notAStream
    case unknownFormat(UInt8)
    /// A size in the header is outside its bounds.
    case invalidHeader
    case invalidDataKey
    /// All segments up to `length` are authentic, and the last one is missing.
    case truncated(length: UInt64)
    /// The stream is complete at `length`, and more bytes follow.
    case extended(length: UInt64)
    /// The segment at `offset` is not authentic. If the input ends there, it may have been cut or extended instead.
    case segmentRejected(offset: UInt64, isLast: Bool)
    case tooLong
    /// The cryptographic library failed, or a segment was passed with a wrong size or after the last one.
    case cipherFailed

    package var description: String {
        switch self {
        case .notAStream: "the input does not begin like an encrypted stream"
        case .unknownFormat(let format):
            "the stream has format \(format), but this version reads format \(StreamHeader.format); the stream is "
                + "damaged, or requires a later version of Claviger"
        case .invalidHeader: "the stream's header is damaged; use another copy"
        case .invalidDataKey: "the stream's header does not hold a data key of \(StreamCipher.keySize) bytes"
        case .truncated(let length): "the stream is truncated after \(length) bytes; use a complete copy"
        case .extended(let length): "the stream ends after \(length) bytes, and other data follows it"
        case .segmentRejected(let offset, isLast: true):
            "the stream is truncated, extended or changed after byte \(offset); use another copy"
        case .segmentRejected(let offset, isLast: false):
            "the stream is changed, reordered or extended after byte \(offset); use another copy"
        case .tooLong: "a stream may have at most 2^32 segments; split the input"
        case .cipherFailed: "AES-GCM failed on a segment"
        }
    }
}
