import FailoverProxy
import HTTPFormats
import HTTPServer
import NIOHTTP1
import Testing
import Transport

@Suite("Which requests the proxy spreads, and where")
struct ProxySpreadingTests {
    private struct Holder {
        var region = "near"
        var calls = 0
        /// Nil for a node that does not serve.
        var age: UInt64? = 0
        var hasLatestChange = true

        var health: HolderHealth? {
            age.map { HolderHealth(ageMilliseconds: $0, plaintextJurisdictions: [], region: region) }
        }
    }

    /// The nodes that the use of a key tries if none of them answers.
    private func attempts(_ balance: Balance, _ holders: [Holder]) -> [Int] {
        let nodes = holders.map {
            NodeChoice.Node(health: $0.health, callsInFlight: $0.calls, hasLatestChange: $0.hasLatestChange)
        }
        var choice = NodeChoice(balance, over: nodes)
        var tried: [Int] = []
        while let index = choice.next(among: holders.map(\.health)) { tried.append(index) }
        return tried
    }

    @Test func `the least busy node comes first, and each node still gets two attempts`() {
        let holders = [Holder(calls: 5), Holder(region: "far"), Holder(calls: 2)]
        #expect(attempts(.region, holders) == [2, 0, 1, 2, 0, 1])
        #expect(attempts(.all, holders) == [1, 2, 0, 1, 2, 0])
    }

    @Test func `a node that lags comes last, however idle it is`() {
        let holders = [Holder(age: 2001), Holder(age: nil), Holder(region: "far", calls: 9)]
        #expect(attempts(.all, holders) == [2, 0, 2, 0])
    }

    @Test func `after a change only the node that made it and those confirmed since share the calls`() {
        var holders = [Holder(calls: 5, hasLatestChange: false), Holder(hasLatestChange: false)]
        #expect(attempts(.region, holders).first == 0)
        holders[1].hasLatestChange = true
        #expect(attempts(.region, holders).first == 1)
    }

    @Test func `the region survives a health check's answer`() {
        let health = HolderHealth(ageMilliseconds: 7, plaintextJurisdictions: ["EU"], region: "eu-west")
        let head = HTTPResponseHead(version: .http1_1, status: .ok, headers: health.response.headers)
        #expect(HolderHealth(head: head, body: Array("7\n".utf8)) == health)
    }

    @Test func `of the AWS operations only uses are spread, and changes are told from reads`() {
        let kinds: [String: RequestKind] = [
            "Encrypt": .use, "GenerateDataKeyPair": .use, "VerifyMac": .use, "DisableKey": .change,
            "UpdateAlias": .change, "CreateGrant": .change, "CreateKey": .other, "DescribeKey": .other,
            "GetPublicKey": .other, "ListKeys": .other, "": .other,
        ]
        for (name, kind) in kinds { #expect(RequestKind(awsTarget: "TrentService.\(name)") == kind, "\(name)") }
        #expect(RequestKind(awsTarget: "Encrypt") == .other)
    }

    @Test(arguments: ["transit/encrypt/orders", "teams/shop/decrypt/data", "keys/sign/a/sha2-256", "transit/random"])
    func `a use of transit is spread at any mount`(path: String) {
        #expect(RequestKind(vaultMethod: .POST, path: "/v1/\(path)") == .use)
        #expect(RequestKind(vaultMethod: .PUT, path: "/v1/\(path)") == .use)
        #expect(RequestKind(vaultMethod: .GET, path: "/v1/\(path)") == .other)
    }

    @Test(arguments: [
        "secret/data/db", "secret/data/encrypt/db", "encrypt/data/db", "secret/metadata/sign",
        "transit/keys/hmac/rotate",
        "sys/wrapping/unwrap", "sys/mounts/sign", "auth/approle/role/verify", "database/creds/shop", "",
    ])
    func `no other path of Vault is spread, whatever its names are`(path: String) {
        let methods: [HTTPMethod] = [.GET, .RAW(value: "LIST"), .POST, .PUT, .PATCH, .DELETE]
        for method in methods { #expect(RequestKind(vaultMethod: method, path: "/v1/\(path)") == .other) }
    }
}
