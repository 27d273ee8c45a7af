import Audit
import Foundation
import Identity
import LocalDeployment
import TestSupport
import Testing

/// Approvals, grants and limits, typed as in a shell.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(3)))
struct AccessTests {
    private struct Terminal {
        let root: String

        @discardableResult
        func run(_ line: String, code: Int32 = 0, says words: String? = nil) async throws -> String {
            let end = try await Shell.run("set -eo pipefail; cd \(root); \(line)", ["CLAVIGER_DIR": root])
            try #require(end.code == code && words.map { end.text.contains($0) } != false, "\(line): \(end)")
            return end.text
        }

        /// The id of the request that a line has to wait for.
        func request(_ line: String) async throws -> String {
            let text = try await run(line, code: 1, says: "approvalRequired")
            return String(try #require(text.firstMatch(of: /[0-9a-f]{64}/)).0)
        }

        /// Asks, has two approvers sign, and repeats the line.
        @discardableResult
        func approved(_ line: String, showing change: String) async throws -> String {
            let id = try await request(line)
            try await run("claviger approval approve eu \(id) --key bob --yes", says: change)
            #expect(try await request(line) == id)
            try await run("claviger approval approve eu \(id) --key cleo --yes", says: "approved: 2 of 2")
            return try await run(line)
        }
    }

    private let till = "spiffe://claviger.local/workload/till"
    private let admin = "spiffe://claviger.local/operator/admin"

    @Test("Rights, a looser rule and an early end take two approvers")
    func wholeFlow() async throws {
        try await TestFederation.run { federation, _ in
            let terminal = Terminal(root: federation.federation.layout.root)
            try await nameApprovers(terminal)
            try await expectRefusals(terminal, federation)
            try await expectGrant(terminal)
            try await expectLimits(terminal)
            try await terminal.run(
                "sed 's/survive: region/&, maxStaleness: 5m/' topology.yaml > next; claviger topology apply next",
                says: "approval adopt-rule eu")
            try await terminal.approved("claviger approval adopt-rule eu", showing: "maxStaleness: 1m -> 5m")
            #expect(try await !terminal.run("claviger approval list eu").contains("warning"))

            try await terminal.run(
                "echo 'statements: [{id: s, effect: allow, principals: [\(admin)], actions: [destroy]}]' > end")
            try await terminal.approved("claviger policy put eu end end", showing: "+ s: allow [destroy] to [\(admin)]")
            try await terminal.run("claviger key schedule-destroy eu/acme/orders --days 7 --even-if-used")
            try await terminal.approved("claviger key destroy eu/acme/orders --even-if-used", showing: "versions: [1]")
            try await terminal.approved("claviger approval configure eu --off", showing: "remove all approvers")
            try await terminal.run("claviger policy delete eu end")
        }
    }

    /// One key comes from OpenSSL, and its public half as Windows saves a text.
    private func nameApprovers(_ terminal: Terminal) async throws {
        try await terminal.run(
            #"""
            claviger federation upgrade; claviger approval keygen ann; claviger approval keygen bob
            openssl ecparam -name prime256v1 -genkey -out cleo
            openssl pkey -in cleo -pubout | sed 's/$/ \r/' | iconv -t UTF-16 > cleo.pub
            """#)
        try await terminal.run("claviger approval keygen ann", code: 1, says: "not overwritten")
        let configure = "claviger approval configure eu --required 2 --approver \(admin)=ann"
        try await terminal.run(configure, code: 1, says: "this is a private key")
        let others = ["bob", "cleo"].map { " --approver spiffe://claviger.local/\($0)=\($0).pub" }.joined()
        try await terminal.run("\(configure).pub\(others)")
        try await terminal.run("claviger approval approvers eu", says: "2 of 3 approvers, version 1")
    }

    private func expectRefusals(_ terminal: Terminal, _ federation: TestFederation) async throws {
        let id = try await terminal.request("claviger policy delete eu tests")
        let approve = "claviger approval approve eu \(id) --key"
        try await terminal.run("claviger approval list eu", says: "delete policy tests")
        try await terminal.run("claviger approval show eu \(id) | sed '/^$/,$d' | sha256sum", says: id)
        try await terminal.run("\(approve) bob < /dev/null", code: 1, says: "nothing was signed")
        try await terminal.run("\(approve) ann --yes", code: 1, says: "their own request")
        for node in TestFederation.holders {
            let key = federation.files(node).identity.keyPath
            try await terminal.run("\(approve) \(key) --yes", code: 1, says: "no approver of this placement")
        }
        try await terminal.run("claviger approval reject eu \(id) --key bob --yes", says: "rejected: 0 of 2")
        try await terminal.run("claviger policy delete eu tests", code: 1, says: "rejected by")
        let effects = try TestFederation.holders.flatMap {
            try AuditReader.tail(directory: "\(federation.files($0).dataPath)/audit", limit: 1000).map(
                \.record.effectText)
        }
        #expect(effects.contains("request \(id) has 0 of 2 approvals: policy tests deleted"))
        #expect(effects.contains("rejection of request \(id) by spiffe://claviger.local/bob: delete policy tests"))
    }

    private func expectGrant(_ terminal: Terminal) async throws {
        let scope = "eu/acme/orders --principal \(till) --action encrypt"
        let encrypt = "echo x | claviger encrypt eu/acme/orders --identity till --context shop=7 > /dev/null"
        try await terminal.run("claviger ca issue --ca ca --uri \(till) --out till")
        try await terminal.run(encrypt, code: 1, says: "permissionDenied")
        for line in ["approval list eu", "grant list eu/acme/orders", "limit list eu", "approval configure eu --off"] {
            try await terminal.run("claviger \(line) --identity till", code: 1, says: "permissionDenied")
        }
        try await terminal.run("claviger grant create \(scope) --until 2099-02-30", code: 2)
        try await terminal.run("claviger grant create \(scope) --until 2001-01-01", code: 1, says: "in the future")
        let made = try await terminal.approved(
            "claviger grant create \(scope),decrypt --context shop=7 --until 2099-01-31", showing: "2099-01-31T00:00")
        let id = String(try #require(made.firstMatch(of: /[0-9a-f]{24}/)).0)
        try await terminal.run("claviger grant list eu/acme/orders", says: "encrypt,decrypt")
        try await terminal.run(encrypt)
        try await terminal.run("claviger policy explain \(scope)", says: "grant:\(id) does not apply: context")
        try await terminal.run("claviger grant revoke eu/acme/orders \(id)")
        #expect(try await !terminal.run("claviger grant list eu/acme/orders").contains(id))
        try await terminal.run(encrypt, code: 1, says: "permissionDenied")
    }

    private func expectLimits(_ terminal: Terminal) async throws {
        try await terminal.run("claviger limit set eu tenant --default --rate 500")
        try await terminal.run("claviger limit set eu principal \(till) --rate 5 --burst 9")
        try await terminal.run("claviger limit set eu tenant --rate 5", code: 2, says: "--default")
        try await terminal.run("claviger limit set eu tenant acme --rate 0", code: 1, says: "from 1 to")
        try await terminal.run("claviger limit list eu | tr -s ' '", says: "till 5 9\ntenant (default) 500 500")
        try await terminal.run("claviger limit remove eu tenant --default")
        try await terminal.run("claviger limit remove eu tenant --default", code: 1, says: "no such limit")
    }
}
