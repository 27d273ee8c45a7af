import Addressing
import Files
import Logging
import Sovereignty
import Telemetry
import Transport
import YAMLGuard

extension PluginConfiguration {
    private static let keys = SocketConfiguration.keys + ["logLevel", "sockets", "metricsAddress", "healthAddress"]

    /// Reads and checks a configuration file.
    package static func load(from path: String) throws(ConfigurationError) -> PluginConfiguration {
        let text: String
        do throws(LocatedError) {
            text = try TextFile.read(path, limit: 64 << 10)
        } catch {
            throw ConfigurationError(error.place, error.problem)
        }
        return try parse(text, source: path)
    }

    /// Reads and checks the text of a configuration file. `source` names it in errors.
    package static func parse(_ text: String, source: String) throws(ConfigurationError) -> PluginConfiguration {
        let file = try YAMLValue(parsing: text, source: source).fields(known: keys)
        var result = PluginConfiguration(sockets: try sockets(file))
        result.metricsAddress = try address("metricsAddress", file)
        result.healthAddress = try address("healthAddress", file)
        if let name = try file.optional("logLevel")?.text() {
            guard let level = LogBootstrap.level(named: name) else {
                throw file.owner.error(
                    at: "logLevel", "'\(name)' is not one of trace, debug, info, notice, warning, error, critical")
            }
            result.logLevel = level
        }
        return result
    }

    private static func sockets(_ file: YAMLFields) throws(ConfigurationError) -> [SocketConfiguration] {
        guard let list = file.optional("sockets") else {
            return [try SocketConfiguration.read(SocketConfiguration.Fields(entry: file, top: file))]
        }
        if let single = file.optional("socket") ?? file.optional("key") {
            throw single.error("cannot stand beside 'sockets'; move it into an entry of that list")
        }
        let items = try list.items()
        guard (1...maximumSockets).contains(items.count) else {
            throw list.error("has \(items.count) entries; a plugin serves 1 to \(maximumSockets) sockets")
        }
        var sockets: [SocketConfiguration] = []
        for item in items {
            let entry = try item.fields(known: ["name"] + SocketConfiguration.keys)
            let fields = SocketConfiguration.Fields(entry: entry, top: file)
            var new = try SocketConfiguration.read(fields)
            new.name = try entry.required("name").text()
            guard NameRules.isName(new.name) else {
                throw fields.error(at: "name", "'\(new.name)' is not a name of 1 to 63 characters of a-z, 0-9 and -")
            }
            guard !sockets.contains(where: { $0.name == new.name }) else {
                throw fields.error(at: "name", "'\(new.name)' is the name of an earlier socket; give each its own")
            }
            if let twin = sockets.first(where: { $0.socket.path == new.socket.path }) {
                throw fields.error(at: "socket", "is also the path of the socket '\(twin.name)'; give each its own")
            }
            sockets.append(new)
        }
        return sockets
    }

    private static func address(_ name: String, _ file: YAMLFields) throws(ConfigurationError) -> HostPort? {
        guard let value = file.optional(name) else { return nil }
        let text = try value.text()
        do {
            return try HostPort(parsing: text)
        } catch {
            throw value.error("\(error); write it as 127.0.0.1:7311, or as 0.0.0.0:7311 for all addresses")
        }
    }
}
