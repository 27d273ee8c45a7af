import Addressing
import Sealing
import Testing
import YAMLGuard

/// These tests only read definitions. They make no keyring, so nothing connects to the addresses in them.
@Suite struct KeyServiceTests {
    private static let aws = "key: 'arn:aws:kms:eu-central-2:1:key/k'"
    private static let google = "key: projects/p/locations/l/keyRings/r/cryptoKeys/k"
    private static let azure = "key: 'https://v.vault.azure.net/keys/k'"
    private static let transit = "key: k, address: 'https://bao.example'"
    private static let kmip = "key: 1, credentials: certificate"

    private func key(_ kind: String, _ fields: String) throws -> KeyServiceKey? {
        try SealDefinition.parse("seals: {a: {\(kind): {\(fields), jurisdictions: [CH]}}}", source: "f")[0].keyService
    }

    @Test(
        "Default addresses follow from the key",
        arguments: [
            (
                "awsKMS", "\(aws), credentials: webIdentity",
                "https://kms.eu-central-2.amazonaws.com https://sts.eu-central-2.amazonaws.com"
            ),
            (
                "awsKMS", "key: 'arn:aws-cn:kms:cn-north-1:1:key/k', credentials: instance",
                "https://kms.cn-north-1.amazonaws.com.cn http://169.254.169.254"
            ),
            ("awsKMS", "\(aws), credentials: container", "https://kms.eu-central-2.amazonaws.com"),
            ("googleKMS", "\(google), credentials: instance", "https://cloudkms.googleapis.com http://169.254.169.254"),
            (
                "googleKMS", "\(google), credentials: tokenFile, audience: a, tokenFile: /t",
                "https://cloudkms.googleapis.com https://sts.googleapis.com"
            ),
            ("azureKeyVault", "\(azure), credentials: instance", "https://v.vault.azure.net http://169.254.169.254"),
            (
                "azureKeyVault", "\(azure), credentials: tokenFile",
                "https://v.vault.azure.net https://login.microsoftonline.com"
            ),
            ("transit", "\(transit), credentials: certificate", "https://bao.example"),
            ("kmip", "\(kmip), endpoint: KMIP.example", "kmip://kmip.example:5696"),
            ("kmip", "\(kmip), endpoint: '[::1]'", "kmip://[::1]:5696"),
            ("kmip", "\(kmip), endpoint: 'kmip://127.0.0.1:1', caFile: /c", "kmip://127.0.0.1:1"),
        ])
    func defaults(kind: String, fields: String, addresses: String) throws {
        let key = try key(kind, fields)
        let found = [key?.endpoint, key?.credentialsEndpoint?.origin].compactMap(\.self)
        #expect(found.joined(separator: " ") == addresses)
    }

    @Test(
        "Mistakes are refused with their cause",
        arguments: [
            ("awsKMS", aws, "'credentials' is missing"),
            ("awsKMS", "\(aws), credentials: [instance, container]", "expected a string"),
            ("awsKMS", "key: 'arn:aws:kms:r:1:alias/a', credentials: instance", "an alias can be pointed"),
            ("awsKMS", "key: 'arn:aws:kms:evil.example/:1:key/k', credentials: instance", "expected the ARN"),
            ("awsKMS", "key: 'arn:aws-iso:kms:r:1:key/k', credentials: instance", "'endpoint' is missing"),
            ("awsKMS", "\(aws), credentials: instance, tokenFile: /t", "does not use this field"),
            ("awsKMS", "\(aws), credentials: instance, endpoint: 'http://169.254.169.254'", "plain HTTP"),
            ("awsKMS", "\(aws), credentials: instance, credentialsEndpoint: 'http://192.0.2.1'", "plain HTTP"),
            ("awsKMS", "\(aws), credentials: webIdentity, credentialsEndpoint: 'http://169.254.170.2'", "plain HTTP"),
            ("googleKMS", "\(google)/cryptoKeyVersions/1, credentials: instance", "without a version"),
            ("googleKMS", "\(google), credentials: tokenFile, tokenFile: /t", "requires the field 'audience'"),
            ("azureKeyVault", "key: 'https://v.vault.azure.net/keys/k/1', credentials: instance", "without a version"),
            ("transit", "key: k, credentials: certificate", "'address' is missing"),
            ("transit", "key: k, address: 'http://localhost', credentials: certificate", "plain HTTP"),
            ("transit", "key: k, address: 'http://127.0.0.1', credentials: certificate", "begins with https://"),
            (
                "transit", "key: k, address: 'http://127.0.0.1', credentials: tokenFile, tokenFile: /t, caFile: /c",
                "no address of this seal uses TLS"
            ),
            ("transit", "key: k, address: 'https://b/v1', credentials: certificate", "without a path"),
            ("transit", "\(transit), credentials: certificate, mount: a/../sys", "may contain only"),
            ("transit", "\(transit), credentials: jwt, role: r, tokenFile: t", "not an absolute path"),
            ("kmip", kmip, "'endpoint' is missing"),
            ("kmip", "\(kmip), endpoint: 'https://kmip.example:5696'", "as HOST:PORT"),
            ("kmip", "\(kmip), endpoint: 'kmip.example:5696/kmip'", "as HOST:PORT"),
            ("kmip", "\(kmip), endpoint: 'a:1,b:1'", "as HOST:PORT"),
            ("kmip", "\(kmip), endpoint: k, keyFile: /k", "does not use this field"),
            ("kmip", "\(kmip), endpoint: k, tokenFile: /t", "unknown field"),
            ("kmip", "key: 1, endpoint: k, credentials: keyFile, keyFile: /k", "requires the field 'certificateFile'"),
        ])
    func mistakes(kind: String, fields: String, cause: String) {
        let error = #expect(throws: DocumentError.self) { try key(kind, fields) }
        #expect(error?.description.contains(cause) == true)
    }

    @Test("A failing service is retried after 2 to 30 s, and a working one is proved every five minutes")
    func proofs() {
        let now = ContinuousClock.now
        var pace = SealPace(at: now)
        let problems: [SealError.Code?] = Array(repeating: .unavailable, count: 6) + [nil, .denied]
        let pauses = problems.map { problem in
            pace.noteProof(problem: problem, at: now)
            return (pace.proofDue - now).components.seconds
        }
        #expect(pauses == [2, 4, 8, 16, 30, 30, 300, 2])
    }

    @Test("A service that asks for a pause gets neither a proof nor a rewrap in it, for up to five minutes")
    func askedPauses() {
        let now = ContinuousClock.now
        let pauses = [Duration.zero, .seconds(90), .seconds(86_400)].map { asked in
            var pace = SealPace(at: now)
            pace.noteProof(problem: .unavailable, at: now)
            pace.postpone(by: asked, at: now)
            return [pace.proofDue, pace.rewrapDue].map { ($0 - now).components.seconds }
        }
        #expect(pauses == [[2, 0], [90, 90], [300, 300]])
    }

    @Test(
        "A pause is read in each form that providers send",
        arguments: [
            ("retry-after", "7", 7000), ("retry-after", "Thu, 01 Jan 1970 00:02:00 GMT", 20_000),
            ("retry-after", "Thu, 01 Jan 1970 00:00:01 GMT", 0), ("retry-after-ms", "1500", 1500),
            ("x-ms-retry-after-ms", "20", 20), ("x-amz-retry-after", "2500", 2500), ("retry-after", "-1", nil),
            ("retry-after", "99999999999999999999", nil), ("retry-after", "Thu, 32 Jan 1970 00:02:00 GMT", nil),
        ] as [(String, String, Int?)])
    func retryAfter(name: String, value: String, milliseconds: Int?) {
        let pause = AskedPause.duration(now: 100) { $0 == name ? value : nil }
        let expected = milliseconds.map { Duration.milliseconds($0) }
        #expect(pause == expected)
    }

    @Test("A rewrap is due every hour, sooner after a failure, and once when the stored wrap stops opening")
    func rewraps() {
        let now = ContinuousClock.now
        var pace = SealPace(at: now)
        pace.noteRewrap(hasSucceeded: true, at: now)
        pace.noteProof(problem: nil, at: now)
        pace.noteProof(problem: .unavailable, at: now)
        #expect(pace.rewrapDue == now + .seconds(3600))
        pace.noteProof(problem: .rejected, at: now)
        #expect(pace.rewrapDue == now)
        pace.noteRewrap(hasSucceeded: false, at: now)
        pace.noteProof(problem: .rejected, at: now)
        #expect(pace.rewrapDue == now + .seconds(300))
    }
}
