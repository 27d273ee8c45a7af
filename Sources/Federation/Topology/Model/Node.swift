import Addressing

extension FederationTopology {
    /// The ports of a node behind a NAT.
    package struct ListenPorts: Sendable, Equatable {
        package let peer: UInt16
        package let api: UInt16
    }

    /// One `clavigerd` process.
    package struct Node: Sendable, Equatable {
        package let name: String
        /// 1…65535, never given to another node: it is the upper half of the node's replica id.
        package let number: UInt16
        package let region: String
        /// Where others call the node: a host name or an address, without a port.
        package let host: String
        /// Where the node listens, if that is not `host`: behind a NAT or in a container.
        package let listen: String?
        /// The ports at which it listens, where a NAT maps `peerPort` and `apiPort` to others.
        package let listenPorts: ListenPorts?
        /// mTLS between nodes.
        package let peerPort: UInt16
        /// gRPC for callers.
        package let apiPort: UInt16
        /// Plain HTTP: `/metrics`, `/healthz`, `/readyz`.
        package let metricsPort: UInt16
        /// HTTPS for callers without a certificate. Nil if the node has no such port.
        package let httpPort: UInt16?

        package init(
            name: String, number: UInt16, region: String, host: String, listen: String? = nil,
            listenPorts: ListenPorts? = nil, peerPort: UInt16,
            apiPort: UInt16, metricsPort: UInt16, httpPort: UInt16? = nil
        ) {
            self.name = name
            self.number = number
            self.region = region
            self.host = host
            self.listen = listen
            self.listenPorts = listenPorts
            self.peerPort = peerPort
            self.apiPort = apiPort
            self.metricsPort = metricsPort
            self.httpPort = httpPort
        }

        /// `host:port`, where callers connect. An IPv6 address gets its brackets.
        package var apiEndpoint: String { "\(HostPort(host: host, port: Int(apiPort)))" }

        /// `host:port` of the HTTP port, if the node has one.
        package var httpEndpoint: String? { httpPort.map { "\(HostPort(host: host, port: Int($0)))" } }

        /// `host:port`, where other nodes connect. An IPv6 address gets its brackets.
        package var peerEndpoint: String { "\(HostPort(host: host, port: Int(peerPort)))" }
    }
}
