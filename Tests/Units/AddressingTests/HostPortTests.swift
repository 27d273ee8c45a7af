import Addressing
import Testing

@Suite("Hosts and ports")
struct HostPortTests {
    @Test(arguments: [
        ("127.0.0.1:7201", "127.0.0.1", 7201), ("keys.example:1", "keys.example", 1), ("[::1]:7201", "::1", 7201),
        ("[::ffff:127.0.0.1]:65535", "::ffff:127.0.0.1", 65_535), ("[fe80::1%eth0]:80", "fe80::1%eth0", 80),
    ])
    func `a text is read and comes back`(_ text: String, _ host: String, _ port: Int) throws {
        let place = try HostPort(parsing: text)
        #expect(place == HostPort(host: host, port: port))
        #expect(place.description == text)
    }

    @Test(arguments: [
        "", ":", "host", "host:", "host:0", "host:65536", "host:+1", "host:1x", ":7201", "[]:7201", "[::1]", "[::1:7",
        "[::1]x:7", "a]:7", "host:٣",
    ])
    func `what is no host and port is refused`(_ text: String) {
        let error = #expect(throws: HostPortError.self) { try HostPort(parsing: text) }
        #expect(error?.description.hasPrefix("'\(text)' is not host:port") == true)
    }

    @Test(arguments: ["::1:7201", "2001:db8::1:7201"])
    func `an IPv6 address without brackets is told what it lacks`(_ text: String) {
        let error = #expect(throws: HostPortError.self) { try HostPort(parsing: text) }
        #expect(error?.description.contains("put an IPv6 address in brackets") == true)
    }

    @Test(arguments: [
        ("keys.example", HostKind.name), ("127.example", .name), ("", .name), ("127.0.0.1", .machine),
        ("10.1.2.3", .machine), ("::1", .machine), ("2001:db8::1", .machine), ("::ffff:127.0.0.1", .machine),
        ("0.0.0.0", .unspecified), ("0", .unspecified), ("::", .unspecified), ("0:0::0", .unspecified),
        ("::ffff:0.0.0.0", .unspecified), ("224.0.0.1", .group), ("239.255.255.255", .group),
        ("255.255.255.255", .group), ("ff02::1", .group), ("::ffff:224.0.0.1", .group),
    ])
    func `an address says whether anybody can call it`(_ host: String, _ kind: HostKind) {
        #expect(HostKind(host) == kind)
    }

    @Test func `an address that cannot be listened on is named, with the reason`() {
        let address = HostPort(host: "2001:db8::1", port: 7201)
        #expect(
            ListenError(address, code: 99).description
                == "cannot listen on [2001:db8::1]:7201: this machine has no such address")
        #expect(ListenError(address, code: 98).description.hasSuffix("another program is listening there"))
        #expect(ListenError(address, code: nil).description.hasSuffix("the host name does not resolve on this machine"))
    }
}
