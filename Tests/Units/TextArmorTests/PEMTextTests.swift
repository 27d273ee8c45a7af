import Testing
import TextArmor

@Suite("PEM texts")
struct PEMTextTests {
    private static let part = "-----BEGIN CERTIFICATE-----\nAAAA\nBB==\n-----END CERTIFICATE-----\n"
    private static let remedy = "; copy the file again from its source"

    static let forms: [String] = [
        part + part,
        "\u{FEFF}\(part)\u{FEFF}\(part)",
        "\(part.dropLast())\(part.dropLast())",
        "\(part.dropLast())\u{FEFF}\(part)",
        (part + part).replacing("\n", with: "\r\n"),
        (part + part).replacing("\n", with: "\r"),
        (part + part).replacing("\n", with: " \t\n  \n"),
    ]

    @Test(arguments: forms)
    func `every form gives the same text`(text: String) {
        #expect(PEMText(text).normalized == Array((Self.part + Self.part).utf8))
    }

    @Test func `an indented part stays indented`() {
        let text = Self.part + "  " + Self.part
        #expect(PEMText(text).normalized == Array(text.utf8))
    }

    static let damaged: [(text: String, explanation: String)] = [
        (part + "\r\n" + part.replacing("BB", with: "B?"), ": line 8 is not base64" + remedy),
        (part + part.prefix(31), ": the part that begins in line 5 has no END line" + remedy),
        ("# a\n" + part.prefix(33) + part, ": the part that begins in line 2 has no END line" + remedy),
        (part + part.replacing("AAAA\n", with: ""), ": the certificate that begins in line 5 is damaged" + remedy),
        ("ca: |\n  " + part, ": line 2 is indented; remove the blanks at the start of each line"),
        ("-----BEGIN KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES,00\n\nBB==\n-----END KEY-----", ""),
        ("noise", ""),
        ("", ""),
    ]

    @Test(arguments: damaged)
    func `an error names the first damaged line`(text: String, explanation: String) {
        let message = PEMText(text).explaining("refused") { $0 == Array(Self.part.utf8) }
        #expect(message == "refused" + explanation)
    }

    private static let block = PEMText(PEMBlock.text(label: "PUBLIC KEY", bytes: Array(0..<100))).blocks

    @Test(arguments: [1, 47, 48, 49, 96])
    func `what is written is read again`(count: UInt8) {
        let text = PEMBlock.text(label: "KEY", bytes: Array(0..<count))
        #expect(PEMText(text).blocks.map(\.bytes) == [Array(0..<count)])
        #expect(
            text.dropLast().split(separator: "\n", omittingEmptySubsequences: false).allSatisfy { 1...64 ~= $0.count })
    }

    static let mangled: [String] = {
        let text = PEMBlock.text(label: "PUBLIC KEY", bytes: Array(0..<100))
        return [
            "  " + text.replacing("\n", with: "\n  "),
            text.replacing("\n", with: " "),
            text.replacing("\n", with: ""),
            #"{"key": "\#(text.replacing("\n", with: #"\r\n"#))"}"#,
            text.replacing("BEGIN PUBLIC KEY", with: "begin  public key"),
            text.replacing("=", with: ""),
            String(text.flatMap { [$0, "\0"] }),
        ]
    }()

    @Test(arguments: mangled)
    func `a mangled part is read only after a repair`(text: String) {
        #expect(PEMText(text).blocks.compactMap(\.bytes) == [])
        #expect(PEMText(repairing: Array(text.utf8)).blocks == Self.block)
    }

    @Test(arguments: [
        "-----BEGIN KEY-----\nAAAA\n", "-----BEGIN KEY-----\nAA?A\n-----END KEY-----",
        "-----BEGIN KEY-----\n-----END KEY-----",
    ])
    func `a damaged part has no bytes, and the next one is read`(damaged: String) {
        let text = damaged + "\n-----BEGIN KEY-----\nAQID\n-----END KEY-----"
        #expect(PEMText(text).blocks.map(\.bytes) == [nil, [1, 2, 3]])
        #expect(PEMText(repairing: Array(text.utf8)).blocks.map(\.bytes) == [nil, [1, 2, 3]])
    }

    @Test(arguments: [" # root-ca", "-", "subject=CN=my-ca", "\n-----BEGIN KEY----\nAAAA\n-----END KEY-----"])
    func `what follows an END line does not spoil the text`(rest: String) {
        #expect(PEMText("-----BEGIN KEY-----\nAQID\n-----END KEY-----" + rest).blocks.map(\.bytes) == [[1, 2, 3]])
    }

    @Test func `a part with OpenSSL's headers is known to be encrypted`() {
        let text = "-----BEGIN KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES,00\n\nAAAA\n-----END KEY-----"
        #expect(PEMText(repairing: Array(text.utf8)).blocks.map(\.isEncrypted) == [true])
    }
}
