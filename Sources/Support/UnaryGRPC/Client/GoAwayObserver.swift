import NIOHTTP2

/// Notes that the HTTP/2 library has sent a GOAWAY, which it does only when it gives the connection up.
final class GoAwayObserver: NIOHTTP2FrameDelegate {
    private(set) var isGivenUp = false

    func wroteFrame(_ frame: HTTP2Frame) {
        if case .goAway = frame.payload { isGivenUp = true }
    }
}
