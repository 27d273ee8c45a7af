import Authority
package import Identity
import ProgramSupport
import Topology

extension IdentityDirectory {
    /// Installs a certificate that is followed by the authorities to trust. It warns of those of other trust domains.
    package func accept(_ file: String) throws {
        let all = try CertificateFile.read(file)
        let bundle = TrustBundle(Array(all.dropFirst()))
        let identity = try install(all[0], trusting: bundle, source: file).identity
        for foreign in identity.map({ bundle.foreignAuthorities(to: $0.trustDomain) }) ?? [] {
            Console.complain(
                "warning: the authority \(foreign) is now trusted; to undo this, use 'claviger ca trust --remove'")
        }
    }

    /// Renews the certificate without a signer. With no `names` it keeps the present ones, and without `days` the
    /// present lifetime.
    package func renew(byAuthorityIn authority: String, hostNames names: HostNames, days: Int?) throws {
        try checkMayChange()
        let issuer = try CertificateAuthority.load(option: authority)
        let former = try CertificateFile.read(certificatePath)[0]
        let leaf = try issuer.renew(former, hostNames: names.isEmpty ? nil : names, days: days)
        let bundle = CertificateSummary(leaf).identity.map(issuer.bundle(for:)) ?? issuer.bundle
        try install(leaf, trusting: bundle, source: authority)
        let dropped = CertificateSummary(former).hostNames.subtracting(CertificateSummary(leaf).hostNames)
        if !dropped.isEmpty {
            Console.complain(
                "warning: the certificate no longer has \(dropped): --dns and --ip replace all names")
        }
    }
}
