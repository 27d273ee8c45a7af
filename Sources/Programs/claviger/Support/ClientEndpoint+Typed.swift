import Addressing
import ArgumentParser
import ClientAPI

extension ClientEndpoint {
    /// `HOST:PORT` as a person types it: an IPv6 address may stand without brackets, and what follows its last colon is
    /// the port. `source` is the option or variable that a mistake is said of.
    init(typed text: String, in source: String) throws {
        var bracketed = text
        if !text.hasPrefix("["), let colon = text.lastIndex(of: ":"), text[..<colon].contains(":") {
            bracketed = "[\(text[..<colon])]\(text[colon...])"
        }
        let place: HostPort
        do { place = try HostPort(parsing: bracketed) } catch { throw ValidationError("\(source): \(error)") }
        guard HostPort.isHost(place.host) else { throw ValidationError("\(source): '\(text)' is not host:port") }
        self.init(host: place.host, port: place.port)
    }
}
