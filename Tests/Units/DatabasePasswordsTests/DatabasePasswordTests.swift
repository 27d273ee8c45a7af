import Bytes
import DatabasePasswords
import Testing

@Suite struct DatabasePasswordTests {
    @Test func `the verifier fits the example of RFC 7677`() throws {
        let salt = try #require(Hexadecimal.decode("5b6d99689d12358eeca04b141236fa81"))
        let expected =
            "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:"
            + "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU="
        #expect(DatabasePassword(text: "pencil").scramVerifier(salt: salt) == expected)
    }

    @Test func `each verifier has a salt of its own`() {
        let password = DatabasePassword.random()
        #expect(password.scramVerifier() != password.scramVerifier())
    }

    @Test func `the hash is that of the function PASSWORD in MariaDB`() {
        #expect(DatabasePassword(text: "password").mariaDBHash == "*2470C0C06DEE42FD1618BB99005ADCA2EC9D1E19")
    }

    @Test func `passwords have 32 characters from all letters and digits`() {
        let texts = (0..<200).map { _ in DatabasePassword.random().text }
        let lengths = Set(texts.map(\.count))
        let characters = Set(texts.joined())
        let arePlain = characters.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber) }
        #expect(lengths == [32])
        #expect(characters.count == 62 && arePlain)
        #expect(Set(texts).count == texts.count)
    }

    @Test func `no description shows the password`() {
        let password = DatabasePassword(text: "canary")
        var dumped = ""
        dump(password, to: &dumped)
        #expect(!"\(password) \(String(reflecting: [password])) \(dumped)".contains("canary"))
    }
}
