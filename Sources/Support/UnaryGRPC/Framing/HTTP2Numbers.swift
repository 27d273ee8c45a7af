/// The types of frames (RFC 9113, section 6).
enum HTTP2FrameType: UInt8 {
    case data, headers, priority, reset, settings, pushPromise, ping, goAway, windowUpdate, continuation
}

/// The flags of frames.
enum HTTP2Flag {
    static let endStream: UInt8 = 0x01
    static let ack: UInt8 = 0x01
    static let endHeaders: UInt8 = 0x04
    static let padded: UInt8 = 0x08
    static let priority: UInt8 = 0x20
}

/// Why a stream or a connection ends (RFC 9113, section 7).
package enum HTTP2Code: UInt32, Error {
    case noError = 0
    case protocolError = 1
    case flowControlError = 3
    case streamClosed = 5
    case frameSizeError = 6
    case refusedStream = 7
    case cancel = 8
    case compressionError = 9
    case enhanceYourCalm = 11
}

/// The names in a SETTINGS frame (RFC 9113, section 6.5.2).
enum HTTP2Parameter: UInt16 {
    case headerTableSize = 1
    case enablePush, maxConcurrentStreams, initialWindowSize, maxFrameSize, maxHeaderListSize
}
