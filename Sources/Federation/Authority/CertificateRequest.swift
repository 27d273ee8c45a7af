package import Files
package import Identity
import SwiftASN1
import TextArmor
package import Topology
package import X509

/// A certificate request (PKCS #10) whose maker has proven to hold the key. Only the key goes into a certificate.
package struct CertificateRequest: Sendable {
    package let publicKey: Certificate.PublicKey
    /// What it asks for beside the SPIFFE ID. Only the authority's operator can grant them.
    package let hostNames: HostNames

    /// Reads a PEM text, which may ask for no other URI than that of `identity`. `source` names it in errors.
    package init(pem: String, for identity: SPIFFEID, source: String) throws(LocatedError) {
        let requests = try? CertificateFile.documents(in: pem).map { document in
            // keytool and certreq write the older label (RFC 7468, section 7).
            document.discriminator == "NEW CERTIFICATE REQUEST"
                ? try CertificateSigningRequest(derEncoded: document.derBytes)
                : try CertificateSigningRequest(pemDocument: document)
        }
        guard let request = requests?.first, requests?.count == 1 else {
            throw LocatedError(source, PEMText(pem).explaining("this is not a certificate request in PEM"))
        }
        guard request.publicKey.isValidSignature(request.signature, for: request) else {
            throw LocatedError(source, "the request is not signed by its own key")
        }
        let names = (try? request.attributes.extensionRequest?.extensions.subjectAlternativeNames).map(Array.init)
        for case .uniformResourceIdentifier(let uri) in names ?? [] where uri != identity.uri {
            let asked = (try? SPIFFEID(uri))?.uri ?? "another name"
            throw LocatedError(source, "the request is for \(asked), not for \(identity)")
        }
        publicKey = request.publicKey
        hostNames = HostNames(among: names ?? [])
    }
}
