package import Files
import Glibc
import SwiftASN1
package import X509

/// The DNS names and IP addresses that stand beside the SPIFFE ID in a certificate. Claviger ignores them; other TLS
/// clients verify a server by them (RFC 9525).
package struct HostNames: Hashable, Sendable, CustomStringConvertible {
    /// In lower case, each once.
    package let dns: [String]
    /// As inet_ntop(3) writes them, each once.
    package let addresses: [String]

    /// The most names and addresses that can be given for a certificate.
    package static let limit = 32
    package static let none = HostNames(checkedDNS: [], addresses: [])
    /// What a client on the same machine calls.
    package static let loopback = HostNames(checkedDNS: ["localhost"], addresses: ["127.0.0.1"])

    private init(checkedDNS dns: [String], addresses: [String]) {
        var seen: Set<String> = []
        self.dns = dns.filter { seen.insert($0).inserted }
        self.addresses = addresses.filter { seen.insert($0).inserted }
    }

    /// Reads what somebody typed. An error's place is `--dns` or `--ip`.
    package init(dns: [String], addresses: [String]) throws(LocatedError) {
        self.init(checkedDNS: try dns.map(Self.checkedName), addresses: try addresses.map(Self.checkedAddress))
        guard all.count <= Self.limit else {
            throw LocatedError(
                "", "\(all.count) names and addresses exceed the limit of \(Self.limit) for a certificate")
        }
    }

    /// Takes those among a certificate's or a request's names that a client could call.
    package init(among names: [GeneralName]) {
        var dns: [String] = []
        var addresses: [String?] = []
        for name in names {
            if case .dnsName(let text) = name, let checked = try? Self.checkedName(text) { dns.append(checked) }
            if case .ipAddress(let octets) = name { addresses.append(Self.text(ofAddress: Array(octets.bytes))) }
        }
        self.init(checkedDNS: dns, addresses: addresses.compactMap { $0 })
    }

    package var all: [String] { dns + addresses }
    package var isEmpty: Bool { all.isEmpty }
    package var description: String { all.joined(separator: ", ") }

    /// As a certificate has them.
    package var generalNames: [GeneralName] {
        let octets = addresses.compactMap(Self.bytes(ofAddress:)).map { ASN1OctetString(contentBytes: $0[...]) }
        return dns.map(GeneralName.dnsName) + octets.map(GeneralName.ipAddress)
    }

    /// These, then the others.
    package func adding(_ other: HostNames) -> HostNames {
        HostNames(checkedDNS: dns + other.dns, addresses: addresses + other.addresses)
    }

    /// Adds a node's name to any others. Clients that verify a node by its common name ignore that name once the
    /// certificate has host names (RFC 6125, section 6.4.4).
    package func keepingCommonName(_ nodeName: String?) -> HostNames {
        guard !isEmpty, let nodeName, let name = try? Self.checkedName(nodeName) else { return self }
        return adding(HostNames(checkedDNS: [name], addresses: []))
    }

    /// Those that the other lacks.
    package func subtracting(_ other: HostNames) -> HostNames {
        HostNames(
            checkedDNS: dns.filter { !other.dns.contains($0) },
            addresses: addresses.filter { !other.addresses.contains($0) })
    }

    private static func checkedName(_ text: String) throws(LocatedError) -> String {
        func refusal(_ advice: String) -> LocatedError {
            LocatedError("--dns", "\(text.debugDescription) is not a DNS name; \(advice)")
        }
        guard bytes(ofAddress: text) == nil else { throw refusal("specify an address with --ip") }
        guard text.allSatisfy(\.isASCII) else { throw refusal("write an international name in its xn-- form") }
        let name = String(text.hasSuffix(".") ? text.dropLast() : text[...]).lowercased()
        var labels = name.split(separator: ".", omittingEmptySubsequences: false)
        // Clients refuse a wildcard directly above a top-level domain.
        if labels.first == "*", labels.count > 2 { labels.removeFirst() }
        let endsInNumber = labels.last?.allSatisfy(\.isNumber) ?? false
        guard name.utf8.count <= 253, labels.allSatisfy(isLabel), !endsInNumber else {
            throw refusal(
                "specify one name without a port, such as kms.example.org, and repeat the option for more names")
        }
        return name
    }

    private static func isLabel(_ label: Substring) -> Bool {
        let hasOnlyAllowed = label.allSatisfy { $0.isLetter || $0.isNumber || $0 == "-" || $0 == "_" }
        return (1...63).contains(label.count) && hasOnlyAllowed && label.first != "-" && label.last != "-"
    }

    private static func checkedAddress(_ text: String) throws(LocatedError) -> String {
        guard let bytes = bytes(ofAddress: text), let written = Self.text(ofAddress: bytes) else {
            throw LocatedError(
                "--ip",
                "\(text.debugDescription) is not an IP address; specify one without a port, such as 192.0.2.7 or "
                    + "2001:db8::7, or a name with --dns")
        }
        guard bytes.contains(where: { $0 != 0 }) else {
            throw LocatedError(
                "--ip", "clients cannot connect to \(written); specify the address at which they reach the node")
        }
        return written
    }

    private static func bytes(ofAddress text: String) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: 16)
        guard !text.utf8.contains(0) else { return nil }
        if inet_pton(AF_INET, text, &bytes) == 1 { return Array(bytes.prefix(4)) }
        return inet_pton(AF_INET6, text, &bytes) == 1 ? bytes : nil
    }

    private static func text(ofAddress bytes: [UInt8]) -> String? {
        guard bytes.count == 4 || bytes.count == 16 else { return nil }
        var text = [CChar](repeating: 0, count: Int(INET6_ADDRSTRLEN))
        let family = bytes.count == 4 ? AF_INET : AF_INET6
        guard inet_ntop(family, bytes, &text, socklen_t(INET6_ADDRSTRLEN)) != nil else { return nil }
        return String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
    }
}
