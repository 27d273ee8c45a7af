import Authority
import ClientAPI
import FoundationEssentials
import Identity
import KeyModel

/// The stored partners of a placement, and the files from which they are added.
enum PartnerDecoders {
    static let all = [body, file]

    private static let body = FuzzedDecoder(
        "partner-body", from: "a table", isCanonical: true,
        seeds: {
            let key = "sha256:" + String(repeating: "0f", count: 32)
            let federation = Partner.Federation(
                clusterID: [UInt8](repeating: 7, count: 16), placement: try PlacementName("dr"),
                allowedJurisdictions: ["EU", "FR"], servePlaintextAt: ["EU"],
                regions: [Region(name: "paris", cloud: "aws", jurisdictions: ["EU", "FR"])], endpoints: ["a:7201"])
            return try [nil, federation].map { federation in
                try Partner(
                    name: "bank", trustDomain: "bank.example",
                    authorities: [Partner.Authority(certificate: [0x30, 0], key: key, expiresAt: 1)],
                    federation: federation, operatedUnder: ["EU"], issuer: "spiffe://d/operator/ann"
                ).body
            }
        }, decode: { Partner(body: $0) }, encode: { $0.body })

    private static let file = FuzzedDecoder(
        "partner-file", from: "a file", hasFixedSeeds: false,
        seeds: {
            let bundle = try CertificateAuthority.create(trustDomain: "d").bundle
            var declaration = Claviger_V1_PartnerDeclaration()
            declaration.trustDomain = "d"
            declaration.authorities = try bundle.anchors.map { Data(try $0.der()) }
            declaration.federation.placement = "dr"
            declaration.federation.regions = [Claviger_V1_PartnerFederation.Region()]
            let chain = declaration.authorities[0].base64EncodedString()
            let spiffe = #"{"keys": [{"use": "x509-svid", "x5c": ["\#(chain)"]}]}"#
            return [TrustFile(declaration).text, try bundle.pem(), spiffe].map { Array($0.utf8) }
        },
        examine: { bytes in
            do {
                let file = try TrustFile(text: String(decoding: bytes, as: UTF8.self), path: "bank.partner")
                let bundle = try TrustBundle(der: file.declaration.authorities.map(Array.init))
                try bundle.checkAsPartner(of: file.declaration.trustDomain, beside: TrustBundle([]))
                return .accepted
            } catch {
                return .refused
            }
        })
}
