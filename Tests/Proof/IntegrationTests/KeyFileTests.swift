import ClientAPI
import FederationHarness
import LocalDeployment
import TestSupport
import Testing

@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(4)))
struct KeyFileTests {
    @Test("The keys of a file are made once, and each failure is named")
    func creation() async throws {
        try await TestFederation.run(of: TestFederation.holders) { federation, client in
            let shell = OperatorShell(federation: federation)
            let create = "claviger key create --file"
            try shell.write(Array("eu/acme/k1\n\neu/Acme/k2\r\neu/acme/k1\n".utf8), to: "wrong")
            let refusal = try await shell.run("\(create) wrong", code: 1, says: "wrong: line 3: the tenant name")
            #expect(refusal.contains("wrong: line 4: the name is already on line 1"))
            try await shell.run("\(create) - < /dev/null", code: 1, says: "standard input contains no key name")
            try await shell.run("\(create) wrong eu/acme/k1", code: 2, says: "--file cannot be combined")
            try await shell.run("\(create) wrong --algorithm rot13", code: 2, says: "--algorithm must be one of")

            let text = "\u{FEFF}# keys\r\n" + (1...1100).map { " eu/acme/k\($0)\r\n" }.joined()
            try shell.write(text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }, to: "names")
            try await shell.run("\(create) names a=b --tag c=d", says: "1100 created, 0 existing, 0 failed")
            #expect(try await client.describeKey("eu/acme/k1100", confirmed: true).tags == ["a": "b", "c": "d"])

            try shell.write(Array("eu/acme/k1\neu/bank/k\nmars/acme/k\neu/acme/new".utf8), to: "more")
            let summary = try await shell.run("\(create) - < more", code: 1, says: "1 created, 1 existing, 2 failed")
            #expect(summary.contains("line 2: eu/bank/k: permissionDenied"))
            #expect(summary.contains("line 3: mars/acme/k: invalidRequest"))
            try await shell.insist(
                "echo eu/acme/k1 | \(create) - --algorithm hmac-sha256", code: 1, says: "of another kind")
        }
    }
}
