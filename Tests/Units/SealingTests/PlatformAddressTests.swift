import Addressing
import Sealing
import Testing
import YAMLGuard

/// These tests only choose addresses. Nothing connects to them.
@Suite struct PlatformAddressTests {
    private static let federated = "credentials: tokenFile, audience: a, tokenFile: /t"
    private static let instance = "credentials: instance"

    /// `place` is a project and a location, with a space between them.
    private func google(_ place: String, _ fields: String, variable: String? = nil) throws -> KeyServiceKey {
        let name = "projects/\(place.replacing(" ", with: "/locations/"))/keyRings/r/cryptoKeys/k"
        let text = "seals: {a: {googleKMS: {key: '\(name)', \(fields), jurisdictions: [EU]}}}"
        let seals = try SealDefinition.parse(text, source: "f") {
            $0 == "GOOGLE_CLOUD_UNIVERSE_DOMAIN" ? variable : nil
        }
        return try #require(seals[0].keyService)
    }

    @Test(
        "Both addresses of a Google key are in its universe",
        arguments: [
            ("s3ns:shop global", "", nil, "s3nsapis.fr"), ("123 u-france-east1", "", nil, "s3nsapis.fr"),
            ("s3ns:shop global", "", "googleapis.com", "s3nsapis.fr"),
            ("eu0:shop global", ", universeDomain: Apis.Example", nil, "apis.example"),
            ("eu0:shop global", "", "apis.example", "apis.example"), ("123 global", "", "apis.example", "apis.example"),
            ("123 global", ", universeDomain: s3nsapis.fr", "apis.example", "s3nsapis.fr"),
            ("123 global", ", credentialsEndpoint: 'https://sts.s3nsapis.fr'", nil, "s3nsapis.fr"),
            ("123 global", ", endpoint: 'https://cloudkms.s3nsapis.fr'", "apis.example", "s3nsapis.fr"),
            ("example.com:shop europe-west3", "", nil, "googleapis.com"), ("shop us-east1", "", nil, "googleapis.com"),
        ] as [(String, String, String?, String)])
    func universes(place: String, fields: String, variable: String?, domain: String) throws {
        let key = try google(place, Self.federated + fields, variable: variable)
        #expect(key.endpoint == "https://cloudkms.\(domain)")
        #expect(key.credentialsEndpoint?.origin == "https://sts.\(domain)")
    }

    @Test(
        "A key of a sovereign cloud gets no address of another universe",
        arguments: [
            ("eu0:shop global", instance, "'universeDomain'"), ("1 u-germany-northeast1", instance, "'universeDomain'"),
            ("eu0:shop global", "\(federated), endpoint: 'https://kms.example'", "'universeDomain'"),
            ("s3ns:shop global", "\(instance), endpoint: 'https://cloudkms.googleapis.com'", "is in another one"),
            ("s3ns:shop global", "\(instance), endpoint: 'https://kms.l.rep.GoogleAPIs.com'", "is in another one"),
            ("eu0:shop global", "\(instance), endpoint: 'https://cloudkms.s3nsapis.fr'", "is in another one"),
            (
                "s3ns:shop global", "\(federated), credentialsEndpoint: 'https://sts.googleapis.com'",
                "is in another one"
            ),
            (
                "1 global", "\(instance), universeDomain: a.example, endpoint: 'https://cloudkms.googleapis.com'",
                "is in another one"
            ),
            ("s3ns:shop global", "\(instance), universeDomain: googleapis.com", "in another universe"),
            ("eu0:shop global", "\(instance), universeDomain: googleapis.com", "in another universe"),
            ("eu0:shop global", "\(instance), universeDomain: 'https://a.example'", "without a scheme"),
        ])
    func foreignAddresses(place: String, fields: String, cause: String) {
        let error = #expect(throws: DocumentError.self) { try google(place, fields, variable: "googleapis.com") }
        #expect(error?.description.contains(cause) == true)
    }

    @Test(
        "Only the public cloud's endpoints that are not regional are global",
        arguments: [
            ("shop l", nil, true), ("shop l", "europe-west3-cloudkms.googleapis.com", true),
            ("shop l", "cloudkms.europe-west3.rep.googleapis.com", false),
            ("shop l", "cloudkms.europe-west3.p.rep.googleapis.com", false), ("shop l", "kms.example", false),
            ("s3ns:shop l", nil, false), ("eu0:shop l", "kms.example", false),
        ] as [(String, String?, Bool)])
    func globalEndpoints(place: String, host: String?, isGlobal: Bool) throws {
        let endpoint = host.map { ", endpoint: 'https://\($0)'" } ?? ""
        let key = try google(place, Self.instance + endpoint)
        #expect(key.hasGlobalEndpoint == isGlobal)
    }

    // MARK: - Azure

    private static let ofApp = ["IDENTITY_ENDPOINT": "http://169.254.129.2:8081/msi/token", "IDENTITY_HEADER": "h"]
    private static let ofArc = ["IDENTITY_ENDPOINT": "http://localhost:1/token", "IMDS_ENDPOINT": "http://localhost:1"]

    private func source(
        _ variables: [String: String], written: String? = nil, hasArcAgent: Bool = false
    ) throws -> ManagedIdentitySource {
        try ManagedIdentitySource(
            written: written.flatMap { WebURL($0) }, variables: { variables[$0] }, hasArcAgent: hasArcAgent)
    }

    private func url(_ text: String) throws -> WebURL { try #require(WebURL(text)) }

    @Test("The platform's variables choose the source of a managed identity") func sources() throws {
        let machine = ManagedIdentitySource.machine(try url("http://169.254.169.254"))
        #expect(try source([:]) == machine)
        #expect(try source(["IDENTITY_HEADER": "h"]) == machine)
        #expect(try source(Self.ofApp.merging(["IDENTITY_SERVER_THUMBPRINT": "t"]) { $1 }) == machine)
        #expect(try source(Self.ofApp) == .appService(url("http://169.254.129.2:8081/msi/token")))
        #expect(try source(Self.ofArc) == .arc(url("http://127.0.0.1:1/token")))
        let standard = try url("http://127.0.0.1:40342/metadata/identity/oauth2/token")
        #expect(try source([:], hasArcAgent: true) == .arc(standard))
    }

    @Test("No variable leads away from a written address, or off the platform") func limits() throws {
        let written = "http://127.0.0.1:2"
        #expect(try source(Self.ofApp, written: written, hasArcAgent: true) == .machine(url(written)))
        #expect(try source(Self.ofArc, written: "http://127.0.0.1:1") == .arc(url("http://127.0.0.1:1/token")))
        for address in ["http://192.0.2.1/token", "https://a.example/token", "http://169.254.a.example/", "token"] {
            let variables = ["IDENTITY_ENDPOINT": address, "IDENTITY_HEADER": "h"]
            let code = refusal { _ = try source(variables) }
            #expect(code == .denied, "\(address)")
        }
    }
}
