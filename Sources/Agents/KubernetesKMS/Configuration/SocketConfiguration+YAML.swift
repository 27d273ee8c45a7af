import Addressing
import ClientAPI
import Sovereignty
import TimeFormats
import Transport
import YAMLGuard

extension SocketConfiguration {
    static let keys = [
        "socket", "socketMode", "socketOwner", "socketGroup", "key", "endpoints", "regions", "identity", "trustDomain",
        "statusRefresh", "proofInterval", "allowedUIDs", "trust", "balance",
    ]

    /// The fields of one socket. What its entry does not have is taken from the top of the file.
    struct Fields {
        let entry: YAMLFields
        let top: YAMLFields

        func optional(_ name: String) -> YAMLValue? { entry.optional(name) ?? top.optional(name) }

        func required(_ name: String) throws(ConfigurationError) -> YAMLValue {
            if let value = optional(name) { return value }
            return try entry.required(name)
        }

        func error(at name: String, _ problem: String) -> ConfigurationError {
            guard let value = optional(name) else {
                return entry.owner.error(at: entry.owner.path.isEmpty ? name : "\(entry.owner.path).\(name)", problem)
            }
            return value.error(problem)
        }
    }

    static func read(_ file: Fields) throws(ConfigurationError) -> SocketConfiguration {
        var result = SocketConfiguration(
            socket: try socket(file), key: try key(file), endpoints: try endpoints(file),
            identity: try path("identity", file))
        result.regions = try file.optional("regions")?.texts() ?? []
        result.balance = try file.optional("balance")?.word(Balance.self) ?? result.balance
        result.trustDomain = try file.optional("trustDomain")?.text() ?? result.trustDomain
        if file.optional("trust") != nil {
            guard file.optional("trustDomain") == nil else {
                throw file.error(at: "trustDomain", "cannot stand beside 'trust', whose file names the trust domain")
            }
            result.trust = try path("trust", file)
        }
        result.statusRefresh =
            try duration("statusRefresh", .milliseconds(100) ... .seconds(60), file) ?? result.statusRefresh
        result.proofInterval =
            try duration("proofInterval", .seconds(1) ... .seconds(600), file) ?? result.proofInterval
        result.allowedUsers = try users(file)
        return result
    }

    private static func socket(_ file: Fields) throws(ConfigurationError) -> UnixSocketOptions {
        var options = UnixSocketOptions(path: try path("socket", file))
        guard options.path.utf8.count <= 107 else {
            throw file.error(at: "socket", "is longer than the limit of 107 bytes for a socket's path")
        }
        if let text = try file.optional("socketMode")?.text() {
            guard text.utf8.count <= 4, let mode = UInt32(text, radix: 8), mode & ~0o770 == 0, mode != 0 else {
                throw file.error(
                    at: "socketMode", "'\(text)' is not an octal mode without access for others, such as 0660")
            }
            options.mode = mode
        }
        options.owner = try number("socketOwner", file)
        options.group = try number("socketGroup", file)
        return options
    }

    private static func path(_ name: String, _ file: Fields) throws(ConfigurationError) -> String {
        let path = try file.required(name).text()
        guard path.hasPrefix("/"), !path.utf8.contains(0) else {
            throw file.error(at: name, "'\(path)' is not an absolute path")
        }
        return path
    }

    private static func number(_ name: String, _ file: Fields) throws(ConfigurationError) -> UInt32? {
        guard let text = try file.optional(name)?.text() else { return nil }
        return try identifier(text, name, file)
    }

    private static func identifier(
        _ text: String, _ name: String, _ file: Fields
    ) throws(ConfigurationError) -> UInt32 {
        // The largest value means "leave as it is" to the kernel.
        guard let number = UInt32(text), number < .max else {
            throw file.error(at: name, "'\(text)' is not a user or group number")
        }
        return number
    }

    private static func users(_ file: Fields) throws(ConfigurationError) -> Set<UInt32>? {
        guard let texts = try file.optional("allowedUIDs")?.texts() else { return nil }
        guard !texts.isEmpty else {
            throw file.error(
                at: "allowedUIDs", "is empty; omit the field to let the socket's mode control access")
        }
        var users: Set<UInt32> = []
        for text in texts { users.insert(try identifier(text, "allowedUIDs", file)) }
        return users
    }

    private static func key(_ file: Fields) throws(ConfigurationError) -> String {
        let name = try file.required("key").text()
        let parts = name.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 3, parts.dropLast().allSatisfy(NameRules.isName), NameRules.isKeyPart(parts[2]) else {
            throw file.error(at: "key", "'\(name)' is not a key's name, which has the form placement/tenant/key")
        }
        return name
    }

    private static func endpoints(_ file: Fields) throws(ConfigurationError) -> [ClientEndpoint] {
        guard let texts = try file.optional("endpoints")?.texts(), !texts.isEmpty else {
            throw file.error(at: "endpoints", "at least one host:port is required")
        }
        var endpoints: [ClientEndpoint] = []
        for text in texts {
            do {
                let place = try HostPort(parsing: text)
                endpoints.append(ClientEndpoint(host: place.host, port: place.port))
            } catch {
                throw file.error(at: "endpoints", "\(error)")
            }
        }
        return endpoints
    }

    private static func duration(
        _ name: String, _ range: ClosedRange<Duration>, _ file: Fields
    ) throws(ConfigurationError) -> Duration? {
        guard let text = try file.optional(name)?.text() else { return nil }
        let milliseconds = DurationFormat.milliseconds(
            text, inOneOf: [.milliseconds, .seconds, .minutes], allowsPlusSign: true)
        guard let milliseconds, range.contains(.milliseconds(milliseconds)) else {
            throw file.error(
                at: name, "'\(text)' is not a duration from \(range.lowerBound) to \(range.upperBound), such as 2s")
        }
        return .milliseconds(milliseconds)
    }
}
