import Bytes
import Sovereignty

extension ResourceKindNumber {
    /// The kind `kmip-binding`, which is named by the binding's name.
    package static let kmipBinding = ResourceKindNumber(35)
    /// The kind `kmip-caller`, which is named by a binding's subject.
    package static let kmipCaller = ResourceKindNumber(36)
}

/// Ties a certificate to a tenant, because KMIP names none. It is part of the model because approvers read it.
package struct KMIPBinding: Hashable, Sendable {
    /// The most bindings of a placement.
    package static let maximumCount = 4096
    /// The most jurisdictions of one client.
    package static let maximumJurisdictions = 16
    private static let format: UInt8 = 1
    /// The same fields for a binding that protects private keys. Programs before 0.4 would lose that option.
    private static let protectingFormat: UInt8 = 2

    package let tenant: TenantName
    /// The fingerprint of a public key as `sha256:` and 64 hexadecimal digits, or a SPIFFE id.
    package let subject: String
    /// Whether the objects that the caller makes can be given out.
    package let isReleasable: Bool
    /// The operator's word on where the client stands, sorted. Empty only if the binding is not releasable.
    package let jurisdictions: [String]
    /// The SPIFFE id of whoever made the binding.
    package let issuer: String
    /// Whether the caller is refused the Destroy of a public key, which would destroy its private key too. From feature
    /// level `objectProfiles` on.
    package var protectsPrivateKeys = false

    /// Throws `invalidRequest` for a binding that no placement could have.
    package init(
        tenant: TenantName, subject: String, isReleasable: Bool, jurisdictions: [String], issuer: String
    ) throws(KMSError) {
        guard KeyFingerprintText.isWellFormed(subject) || Self.isIdentity(subject) else {
            throw KMSError(
                .invalidRequest,
                "a binding is for a key, written as sha256: and 64 hexadecimal digits in lower case, or for a SPIFFE "
                    + "ID of at most \(ResourceLimits.nameBytes) bytes")
        }
        guard jurisdictions.count <= Self.maximumJurisdictions, jurisdictions.allSatisfy(NameRules.isJurisdiction)
        else {
            throw KMSError(
                .invalidRequest,
                "a binding has at most \(Self.maximumJurisdictions) jurisdictions, each a code such as EU or DE")
        }
        guard !isReleasable || !jurisdictions.isEmpty else {
            throw KMSError(.invalidRequest, "a releasable binding requires the jurisdiction in which its client stands")
        }
        self.tenant = tenant
        self.subject = subject
        self.isReleasable = isReleasable
        self.jurisdictions = Set(jurisdictions).sorted(by: NameRules.precedes)
        self.issuer = issuer
    }

    /// Whether the subject is a key, so that the certificate's names and its authority do not matter.
    package var isPinned: Bool { subject.hasPrefix(KeyFingerprintText.prefix) }

    /// The SPIFFE id by which policies know the caller.
    package func principal(named name: String, in placement: PlacementName, trustDomain: String) -> String {
        isPinned ? Self.prefixOfPinnedCallers(in: trustDomain) + "\(placement)/\(name)" : subject
    }

    /// What the SPIFFE ids of all callers with a pinned key begin with.
    package static func prefixOfPinnedCallers(in trustDomain: String) -> String { "spiffe://\(trustDomain)/kmip/" }

    /// The client's jurisdictions in which the placement serves no plaintext. With any, the client is refused.
    package func jurisdictions(outside placement: Placement) -> [String] {
        jurisdictions.filter { !placement.servePlaintextAt.contains($0) }
    }

    /// What approvers sign besides the name and the digest. The wording is frozen.
    var facts: [String] {
        let places = jurisdictions.isEmpty ? "not stated" : jurisdictions.joined(separator: ", ")
        return [
            "for \(isPinned ? "the key " : "")\(subject) in tenant \(tenant)",
            isReleasable ? "its objects are releasable, and can leave in the clear" : "its objects never leave",
            "jurisdictions of the client: \(places)",
        ] + (protectsPrivateKeys ? ["it cannot destroy a key pair by its public key"] : [])
    }

    /// The service checks the whole syntax. This much keeps the text on one line of a request for approval.
    private static func isIdentity(_ text: String) -> Bool {
        text.utf8.starts(with: "spiffe://".utf8) && text.utf8.count <= ResourceLimits.nameBytes
            && text.utf8.allSatisfy { (0x21...0x7e).contains($0) }
    }
}

// MARK: - Stored form

extension KMIPBinding {
    /// Nil for bytes that `body` cannot have made.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        let format = body.first == Self.protectingFormat ? Self.protectingFormat : Self.format
        guard reader.expect([format]), let isReleasable = reader.flag(),
            let tenant = reader.utf8Field().flatMap({ try? TenantName($0) }), let subject = reader.utf8Field(),
            let issuer = reader.utf8Field()
        else { return nil }
        var jurisdictions: [String] = []
        while !reader.isAtEnd {
            guard let jurisdiction = reader.utf8Field() else { return nil }
            jurisdictions.append(jurisdiction)
        }
        let binding = try? Self(
            tenant: tenant, subject: subject, isReleasable: isReleasable, jurisdictions: jurisdictions, issuer: issuer)
        guard let binding, binding.jurisdictions == jurisdictions else { return nil }
        self = binding
        protectsPrivateKeys = format == Self.protectingFormat
    }

    package var body: [UInt8] {
        var bytes = [protectsPrivateKeys ? Self.protectingFormat : Self.format, isReleasable ? 1 : 0]
        for text in [tenant.rawValue, subject, issuer] + jurisdictions { bytes.append(sized: text.utf8) }
        return bytes
    }
}
