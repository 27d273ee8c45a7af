import InMemoryTables
import KeyModel
import Testing

@Suite struct RevocationTests {
    private var directory = DirectoryTests()
    private static let key = "sha256:" + String(repeating: "0f", count: 32)
    private var list: [Revocation] { directory.table.cluster()?.revocations ?? [] }

    private mutating func revoke(_ subject: String, reason: String = "", after last: String = "") -> KMSError.Code? {
        directory.apply(.revoke(subject: subject, reason: reason, after: last)).refusal?.code
    }

    @Test("The list waits for its feature level, takes repetitions, and notices a race") mutating func changes() {
        #expect(revoke(Self.key) == .invalidKeyState)
        _ = directory.apply(.raiseFeatureLevel(FeatureLevel.reconfiguration))
        #expect([revoke(Self.key, reason: "lost"), revoke(Self.key)] == [nil, nil])
        #expect(revoke("spiffe://d/x") == .generationConflict)
        #expect(list == [Revocation(subject: Self.key, reason: "lost", revokedAt: 5)])
        #expect(revoke("spiffe://d/x", after: Self.key) == nil)
        for _ in 0..<2 { #expect(directory.apply(.unrevoke(subject: Self.key)) == .accepted) }
        #expect(list.map(\.subject) == ["spiffe://d/x"])
    }

    @Test("What could match no certificate is refused, and the list has an end") mutating func limits() {
        _ = directory.apply(.raiseFeatureLevel(FeatureLevel.reconfiguration))
        for subject in ["", "x", "sha256:0f", Self.key.dropLast() + "F", "spiffe://d/*", "spiffe://d/ä"] as [String] {
            #expect(revoke(subject) == .invalidRequest, "\(subject)")
        }
        #expect(revoke(Self.key, reason: "two\nlines") == .invalidRequest)
        for number in 0..<Revocation.most { _ = revoke("spiffe://d/\(number)", after: list.last?.subject ?? "") }
        #expect(revoke(Self.key, after: list.last?.subject ?? "") == .quotaExceeded)
    }
}
