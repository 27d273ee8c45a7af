import NIOCore
import NIOHTTP2

/// How a client sets up the HTTP/2 library.
enum HTTP2Library {
    /// - Parameter rememberedResets: streams that this side has reset and the peer may still speak of. A frame for a
    ///   forgotten one is an error of the whole connection.
    static func handler(
        settings: HTTP2Settings, rememberedResets: Int, goAway: GoAwayObserver
    ) -> NIOHTTP2Handler {
        var connection = NIOHTTP2Handler.ConnectionConfiguration()
        connection.initialSettings = settings
        // It keeps this many and one place free.
        connection.maximumRecentlyResetStreams = rememberedResets + 1
        connection.maximumSequentialEmptyDataFrames = 100
        // What waits while the peer does not read: at most headers and trailers of each stream, and answers to PINGs.
        connection.maximumBufferedControlFrames = 10_000 + 2 * rememberedResets
        // The library counts frames whatever they cost, and errors over the whole life of a connection: either cuts
        // busy peers off. A window without length counts nothing.
        connection.maximumConnectionGlitches = .max
        connection.controlFrameRateLimit.windowLength = .zero
        var streams = NIOHTTP2Handler.StreamConfiguration()
        streams.streamResetFrameRateLimit.windowLength = .zero
        streams.streamErrorRateLimit.windowLength = .zero
        return NIOHTTP2Handler(
            mode: .client, frameDelegate: goAway, connectionConfiguration: connection, streamConfiguration: streams)
    }

    /// Whether an error concerns one stream, which the library has reset, or a frame for a stream that ended meanwhile.
    /// Its types do not say: the same ones also end connections, and then a GOAWAY goes before.
    static func concernsStreamOnly(_ error: any Error, _ goAway: GoAwayObserver) -> Bool {
        !goAway.isGivenUp && (error is any NIOHTTP2Error || error is NIOHTTP2Errors.StreamError)
    }
}
