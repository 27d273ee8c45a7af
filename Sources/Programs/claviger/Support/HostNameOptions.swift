import ArgumentParser
import Files
import Identity

/// The names by which clients other than Claviger's verify a node.
struct HostNameOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A DNS name for the certificate. Can be repeated. Release 0.1 does not start with such a certificate.",
            valueName: "name"))
    var dns: [String] = []

    @Option(
        name: .customLong("ip"),
        help: ArgumentHelp(
            "An IP address for the certificate. Can be repeated. Release 0.1 does not start with such a certificate.",
            valueName: "address"))
    var addresses: [String] = []

    func validate() throws { _ = try names() }

    func names() throws -> HostNames {
        do { return try HostNames(dns: dns, addresses: addresses) } catch { throw ValidationError("\(error)") }
    }
}

extension HostNames {
    /// What follows an identity in a sentence; empty without names.
    var remark: String { isEmpty ? "" : " (\(self))" }
}
