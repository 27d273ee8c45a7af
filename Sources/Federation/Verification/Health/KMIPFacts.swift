/// What a node knows of its KMIP ports.
package struct KMIPFacts: Sendable {
    /// The port of one placement. It is `excluded` at a node that is no holder, too.
    package struct Port: Sendable {
        let number: Int
        let placement: String
        let service: NodeFacts.Service

        package init(_ number: Int, of placement: String, service: NodeFacts.Service) {
            self.number = number
            self.placement = placement
            self.service = service
        }
    }

    package var ports: [Port] = []
    /// Milliseconds since 1970. Nil where the ports show the node's own certificate, which has its own check.
    package var certificateEnds: Int64?
    /// Whether the ports show a certificate without a host name or an address.
    package var lacksHostNames = false

    package init() {}
}

extension Diagnosis {
    /// Many clients have been given the certificate itself, so its replacement takes longer than that of a node's.
    private static let kmipNoticeDays = 30.0

    mutating func examine(_ kmip: KMIPFacts, of node: String, now: Int64) {
        for port in kmip.ports { examine(port, of: node) }
        if kmip.lacksHostNames {
            add(
                .warning, .kmip, node, "the KMIP certificate names no host, so most clients refuse it",
                advice: "start the node with --kmip-identity, or give its certificate names with 'claviger ca renew'")
        }
        guard let end = kmip.certificateEnds else { return }
        let days = (Double(end) - Double(now)) / 86_400_000
        add(
            days <= 0 ? .failure : days < Self.kmipNoticeDays ? .warning : .ok, .kmip, node,
            days <= 0 ? "the KMIP certificate has expired" : "the KMIP certificate expires in \(Int(days)) days",
            advice: "replace cert.pem and key.pem in the directory of --kmip-identity; the node reloads them")
    }

    private mutating func examine(_ port: KMIPFacts.Port, of node: String) {
        let name = port.placement
        let closes = "the KMIP port \(port.number) closes its connections"
        switch port.service {
        case .serves:
            add(.ok, .kmip, node, "serves KMIP for \(name) at port \(port.number)", advice: "", placement: name)
        case .excluded:
            add(
                .note, .kmip, node, "\(closes): this node does not hold \(name), or may not serve its plaintext",
                advice: "give KMIP clients the addresses of other holders", placement: name)
        case .refuses(let reason):
            add(
                .warning, .kmip, node, "\(closes): \(reason)",
                advice: "check the placement's name in --kmip, and the node's other findings", placement: name)
        }
    }
}
