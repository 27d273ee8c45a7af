import Addressing
import ArgumentParser
import KeyModel

/// Where a node serves KMIP.
struct KMIPOptions: ParsableArguments {
    /// The port of one placement.
    struct Port: Sendable {
        let placement: PlacementName
        let address: HostPort

        init(parsing text: String) throws {
            let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2 else {
                throw ValidationError("write PLACEMENT=HOST:PORT, such as eu=0.0.0.0:5696")
            }
            do { placement = try PlacementName(parts[0]) } catch { throw ValidationError(error.message) }
            do { address = try HostPort(parsing: parts[1]) } catch { throw ValidationError("\(error)") }
            guard HostPort.isHost(address.host) else { throw ValidationError("'\(parts[1])' is not host:port") }
        }
    }

    @Option(
        name: .customLong("kmip"),
        help: ArgumentHelp(
            "Serves KMIP for one placement at this address, such as eu=0.0.0.0:5696. Repeat it for further ports.",
            valueName: "placement=host:port"), transform: Port.init(parsing:))
    var ports: [Port] = []

    @Option(
        name: .customLong("kmip-identity"),
        help: ArgumentHelp(
            "A directory with the cert.pem and key.pem that the KMIP ports show in place of the node's own.",
            valueName: "directory"))
    var identity: String?

    func validate() throws {
        guard identity == nil || !ports.isEmpty else { throw ValidationError("--kmip-identity requires --kmip") }
        var seen: Set<HostPort> = []
        for port in ports where !seen.insert(port.address).inserted {
            throw ValidationError("--kmip names \(port.address) twice: each placement needs a port of its own")
        }
    }
}
