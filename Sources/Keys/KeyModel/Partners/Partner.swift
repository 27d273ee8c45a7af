import Bytes
import Sovereignty

/// Another trust domain, as one placement knows it. It is part of the model because approvers read it, and because
/// the state machine decides by it what may be published.
package struct Partner: Hashable, Sendable {
    /// A certificate authority that vouches for the names of the partner's trust domain, and for no others.
    package struct Authority: Hashable, Sendable {
        /// In DER. The service that adds a partner reads the other two fields from it.
        package let certificate: [UInt8]
        /// The fingerprint of its key, as `sha256:` and 64 hexadecimal digits.
        package let key: String
        /// Milliseconds since 1970.
        package let expiresAt: Int64

        package init(certificate: [UInt8], key: String, expiresAt: Int64) {
            self.certificate = certificate
            self.key = key
            self.expiresAt = expiresAt
        }
    }

    /// What the partner says of one placement of its federation. Nobody here can check it.
    package struct Federation: Hashable, Sendable {
        /// 16 bytes.
        package let clusterID: [UInt8]
        package let placement: PlacementName
        /// Sorted.
        package let allowedJurisdictions: [String]
        /// Sorted.
        package let servePlaintextAt: [String]
        /// The regions in which the placement may have replicas, by name.
        package let regions: [Region]
        /// The API ports of nodes in those regions, as `host:port`.
        package let endpoints: [String]

        package init(
            clusterID: [UInt8], placement: PlacementName, allowedJurisdictions: [String], servePlaintextAt: [String],
            regions: [Region], endpoints: [String]
        ) {
            self.clusterID = clusterID
            self.placement = placement
            self.allowedJurisdictions = allowedJurisdictions.sorted(by: NameRules.precedes)
            self.servePlaintextAt = servePlaintextAt.sorted(by: NameRules.precedes)
            self.regions = regions.sorted { NameRules.precedes($0.name, $1.name) }
            self.endpoints = endpoints
        }
    }

    /// The most partners of a placement.
    package static let maximumCount = 64
    package static let maximumAuthorities = 16
    package static let maximumRegions = 64
    package static let maximumEndpoints = 64

    /// What this placement calls the partner.
    package let name: String
    package let trustDomain: String
    /// In the order of their certificates' bytes. After a restore, a redo can have left none.
    package internal(set) var authorities: [Authority]
    /// Nil for a partner that only has callers.
    package let federation: Federation?
    /// The jurisdictions that have power over the partner's operators, sorted. Not empty if there is a `federation`.
    package let operatedUnder: [String]
    /// The SPIFFE id of whoever last added the partner.
    package let issuer: String
    /// That of the row from which the partner was read; zero otherwise.
    package internal(set) var generation: UInt64 = 0

    /// Throws `invalidRequest` for a partner that no placement could have.
    package init(
        name: String, trustDomain: String, authorities: [Authority], federation: Federation?, operatedUnder: [String],
        issuer: String
    ) throws(KMSError) {
        self.name = name
        self.trustDomain = trustDomain
        self.authorities = authorities.sorted { $0.certificate.lexicographicallyPrecedes($1.certificate) }
        self.federation = federation
        self.operatedUnder = operatedUnder.sorted(by: NameRules.precedes)
        self.issuer = issuer
        if let problem { throw KMSError(.invalidRequest, problem) }
    }

    /// When the partner was last added, in milliseconds since 1970. A generation is that date in microseconds.
    package var changedAt: Int64 { Int64(generation / 1000) }

    /// The trust domain of a SPIFFE id, or of a pattern of them.
    package static func trustDomain(of principal: String) -> String {
        String(decoding: principal.utf8.dropFirst("spiffe://".count).prefix { $0 != UInt8(ascii: "/") }, as: UTF8.self)
    }

    /// The declared region of a node with this SPIFFE id; nil for any other name.
    package func region(ofNode principal: String) -> Region? {
        federation?.regions.first { region in
            let prefix = "spiffe://\(trustDomain)/region/\(region.name)/node/".utf8
            let node = String(decoding: principal.utf8.dropFirst(prefix.count), as: UTF8.self)
            return principal.utf8.starts(with: prefix) && NameRules.isName(node)
        }
    }

    /// What both sides compare. It covers all that the partner has declared. `digest` is SHA-256.
    package func fingerprint(digest: ([UInt8]) -> [UInt8]) -> String {
        KeyFingerprintText.prefix + Hexadecimal.encode(digest(declaration))
    }

    /// A removal finds the requests for a trust domain by these words.
    static func beginningOfFacts(trustDomain: String) -> String {
        "for the trust domain \(trustDomain), with the fingerprint "
    }

    /// What approvers sign besides the name and the digest. The wording is frozen.
    func facts(digest: ([UInt8]) -> [UInt8]) -> [String] {
        func list(_ words: [String]) -> String { words.isEmpty ? "not stated" : words.joined(separator: ", ") }
        var facts = [Self.beginningOfFacts(trustDomain: trustDomain) + fingerprint(digest: digest)]
        facts += authorities.map { "authority \($0.key), which expires \(ApprovalGate.date($0.expiresAt))" }
        facts.append("operated under: \(list(operatedUnder))")
        guard let federation else { return facts + ["for callers only"] }
        return facts + [
            "placement \(federation.placement) of the federation \(Hexadecimal.encode(federation.clusterID))",
            "its jurisdictions: \(list(federation.allowedJurisdictions))",
            "it serves plaintext at: \(list(federation.servePlaintextAt))",
            "its regions: \(list(federation.regions.map(\.name)))", "its endpoints: \(list(federation.endpoints))",
        ]
    }
}

// MARK: - Rules

extension Partner {
    /// Throws `invalidRequest` unless a partner can have this name.
    package static func check(name: String) throws(KMSError) {
        guard NameRules.isName(name) else { throw KMSError(.invalidRequest, nameRule) }
    }

    private static let nameRule =
        "the name of a partner has 1 to 63 characters of a-z, 0-9 and '-', with a letter or digit at both ends"

    /// No sentence repeats a text before that text has passed its own check.
    private var problem: String? {
        guard NameRules.isName(name) else { return Self.nameRule }
        let isDomain = trustDomain.utf8.allSatisfy { NameRules.isLowercaseOrDigit($0) || ".-_".utf8.contains($0) }
        guard isDomain, (1...255).contains(trustDomain.utf8.count) else {
            return "a trust domain has 1 to 255 characters of a-z, 0-9, '.', '-' and '_', as in bank.example"
        }
        guard (1...Self.maximumAuthorities).contains(authorities.count) else {
            return "a partner has 1 to \(Self.maximumAuthorities) authorities"
        }
        guard authorities.allSatisfy(\.isWellFormed) else { return "an authority of the partner is malformed" }
        if operatedUnder.isEmpty, federation != nil {
            return "a partner with a placement requires the jurisdictions under which it is operated"
        }
        if !operatedUnder.isEmpty, let refusal = Jurisdictions.problem(operatedUnder) {
            return "the jurisdictions under which the partner is operated: \(refusal.message)"
        }
        if let problem = federation?.problem { return problem }
        guard body.count <= ResourceLimits.bodyBytes else {
            return "a partner has at most \(ResourceLimits.bodyBytes) bytes: leave out authorities that it does not use"
        }
        return nil
    }
}

extension Partner.Authority {
    fileprivate var isWellFormed: Bool {
        !certificate.isEmpty && KeyFingerprintText.isWellFormed(key) && (0..<Milliseconds.latest).contains(expiresAt)
    }
}

extension Partner.Federation {
    fileprivate var problem: String? {
        guard clusterID.count == 16 else { return "the ID of the partner's federation must have 16 bytes" }
        if let refusal = Jurisdictions.problem(allowedJurisdictions) ?? Jurisdictions.problem(servePlaintextAt) {
            return "the jurisdictions of the partner's placement: \(refusal.message)"
        }
        guard Jurisdictions.all(servePlaintextAt, in: allowedJurisdictions) else {
            return "the partner's placement serves plaintext in a jurisdiction that it does not allow"
        }
        guard (1...Partner.maximumRegions).contains(regions.count), Set(regions.map(\.name)).count == regions.count
        else { return "the partner's placement must have 1 to \(Partner.maximumRegions) different regions" }
        for region in regions {
            if let refusal = region.problem { return "the regions of the partner's placement: \(refusal.message)" }
            guard Jurisdictions.all(region.jurisdictions, in: allowedJurisdictions) else {
                return "the partner's region \(region.name) is under a jurisdiction that its placement does not allow"
            }
        }
        // The service checks the whole syntax. This much keeps each endpoint one word of a request for approval.
        let areWords = endpoints.allSatisfy { NameRules.isPrintable($0, 3...261) && !$0.utf8.contains(0x20) }
        guard (1...Partner.maximumEndpoints).contains(endpoints.count), areWords else {
            return "the partner's placement must have 1 to \(Partner.maximumEndpoints) endpoints, each as host:port"
        }
        return nil
    }
}
