import Files
import Testing

@Suite("PEM bundles")
struct PEMBundleTests {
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
        #expect(PEMBundle(text.utf8).normalized == Array((Self.part + Self.part).utf8))
    }

    @Test func `an indented part stays indented`() {
        let text = Self.part + "  " + Self.part
        #expect(PEMBundle(text.utf8).normalized == Array(text.utf8))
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
        let message = PEMBundle(text.utf8).explaining("refused") { $0 == Array(Self.part.utf8) }
        #expect(message == "refused" + explanation)
    }
}
