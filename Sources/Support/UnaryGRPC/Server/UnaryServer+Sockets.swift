package import Transport

extension UnaryServer {
    /// Makes a Unix socket anew whenever its file or directory was taken away, until the task is cancelled. Throws once
    /// that has failed for `patience`: nobody can call a server without a socket, and whoever starts it again may make
    /// the directory.
    package func keep(
        unixSocket socket: UnixSocketOptions, lookInterval: Duration = .seconds(1), patience: Duration = .seconds(5),
        didRecreate: () -> Void
    ) async throws(TransportError) {
        var lostSince: ContinuousClock.Instant?
        while true {
            try? await Task.sleep(for: lookInterval)
            guard !Task.isCancelled else { return }
            guard !isFound(atUnixSocket: socket.path) else {
                lostSince = nil
                continue
            }
            let since = lostSince ?? .now
            lostSince = since
            do {
                try await listen(unixSocket: socket)
                didRecreate()
            } catch {
                guard !Task.isCancelled else { return }
                guard ContinuousClock.now - since < patience else {
                    throw TransportError("the socket was removed, and cannot be created again: \(error)")
                }
            }
        }
    }
}
