import Bytes
import KeyModel
import KeyReplication
import Storage
import Testing

@Suite struct RefusalRowTests {
    private let token = Idempotency(key: [1], requestDigest: [2])

    /// A group at this level, and a command that it refuses because the key is missing.
    private func group(level: UInt32) throws -> (fixture: ReplicaFixture, refused: KeyCommand.Body) {
        let fixture = ReplicaFixture()
        try fixture.apply(ReplicaFixture.bodies[0])
        try fixture.apply(.raiseFeatureLevel(level))
        return (fixture, .disableKey(ReplicaFixture.name))
    }

    private func idempotencyRows(of fixture: ReplicaFixture) -> [String] {
        fixture.table.rows.filter { $0.key.first == 0x16 }.map { Hexadecimal.encode($0.value) }
    }

    private func hex(_ text: String) -> String { Hexadecimal.encode(Array(text.utf8)) }

    /// The record of `token` at index 3 and time 1000. `subject` begins with its length.
    private func row(kind: String, subject: String) -> String {
        "0a17\(hex("spiffe://d/operator/ann"))1201011a010220\(kind)280330e8073a\(subject)"
    }

    private func record(_ refusal: Refusal) -> IdempotencyRecord {
        IdempotencyRecord(
            principal: "p", key: [1], requestDigest: [2], outcome: .rejected(.coded(refusal)), index: 7, at: 8)
    }

    @Test("Below level 5 the row holds the code and the released sentence", arguments: 1...4 as ClosedRange<UInt32>)
    func wordedRow(level: UInt32) throws {
        let (fixture, refused) = try group(level: level)
        try fixture.apply(refused, idempotency: token)
        let subject = ["0a0b", hex("keyNotFound"), "121e", hex("there is no key eu/acme/orders")].joined()
        #expect(idempotencyRows(of: fixture) == [row(kind: "05", subject: "2d" + subject)])
    }

    @Test("From level 5 on the row holds the number of the reason and its arguments")
    func codedRow() throws {
        let (fixture, refused) = try group(level: 5)
        let outcome = try fixture.apply(refused, idempotency: token)
        let subject = "08ac02" + "1210" + "0a0e" + hex("eu/acme/orders")
        #expect(idempotencyRows(of: fixture) == [row(kind: "06", subject: "15" + subject)])
        #expect(outcome.refusal?.description == "keyNotFound: there is no key eu/acme/orders")
    }

    @Test("Rows of both forms answer a retry after the upgrade and a restart, and stay as they are")
    func retryAfterUpgrade() throws {
        let (fixture, refused) = try group(level: 4)
        let later = Idempotency(key: [3], requestDigest: [2])
        let worded = try fixture.apply(refused, idempotency: token)
        try fixture.apply(.raiseFeatureLevel(5))
        let coded = try fixture.apply(refused, idempotency: later)
        #expect(worded == .rejected(.worded(.keyNotFound, "there is no key eu/acme/orders")))
        #expect(coded == .rejected(.coded(Refusal(.noSuchKey, .key(ReplicaFixture.name)))))

        let rows = idempotencyRows(of: fixture)
        fixture.replica.didLoad(fixture.table, at: fixture.position)
        #expect(try fixture.apply(refused, idempotency: token) == worded)
        #expect(try fixture.apply(refused, idempotency: later) == coded)
        #expect(idempotencyRows(of: fixture) == rows)
    }

    @Test("Every kind of argument has fixed bytes, also when it is zero or empty")
    func arguments() throws {
        let name = ReplicaFixture.name
        let all: [(argument: Refusal.Argument, bytes: String)] = [
            (.key(name), "0a0e" + hex("eu/acme/orders")), (.placement(name.placement), "12026575"),
            (.tenant(name.tenant), "1a0461636d65"), (.name("a"), "220161"), (.name(""), "2200"),
            (.names(["a", "b"]), "2a060a01610a0162"), (.names([]), "2a00"), (.alternatives(["a"]), "32030a0161"),
            (.version(.first), "3801"), (.epoch(EpochNumber(0)), "4000"), (.tenantKey(.first), "4801"),
            (.count(2), "5002"), (.number(3), "5803"), (.id([0xab]), "6201ab"),
            (.detail(Refusal(.timeBefore1970)), "6a020864"),
        ]
        for (argument, bytes) in all {
            let refusal = Refusal(.timeBefore1970, argument)
            let length = Hexadecimal.encode([UInt8(bytes.count / 2)])
            #expect(Hexadecimal.encode(refusal.bytes) == "086412\(length)\(bytes)")
            #expect(try IdempotencyRecord(bytes: record(refusal).bytes) == record(refusal))
        }
    }

    @Test("A reason that this program does not know is read, written back, and answered as an internal error")
    func unknownReason() throws {
        let bytes = record(Refusal(number: 999_999, arguments: [.name("a")])).bytes
        let read = try IdempotencyRecord(bytes: bytes)
        #expect(read.bytes == bytes)
        #expect(read.outcome.refusal?.code == .internalError)
    }

    @Test(
        "An argument that is empty, of an unknown kind, or a malformed name is not understood",
        arguments: ["08641200", "086412027001", "086412030a0161"])
    func unknownArgument(text: String) throws {
        let bytes = try #require(Hexadecimal.decode(text))
        #expect(throws: CodecError.self) { try Refusal(bytes: bytes) }
    }
}
