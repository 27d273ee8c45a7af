import Administration
package import Authority
import Files
package import Identity
import ProgramSupport
package import Topology

extension CertificateAuthority {
    /// Loads the authority that `--ca` names. If a file is missing, the error says what the option must name.
    package static func load(option directory: String) throws -> CertificateAuthority {
        func isAuthority(_ path: String) -> Bool {
            TextFile.exists("\(path)/ca.pem") && TextFile.exists("\(path)/ca-key.pem")
        }
        do {
            return try load(from: directory)
        } catch {
            guard !isAuthority(directory) else { throw error }
            let example = isAuthority("\(directory)/ca") ? "\(directory)/ca" : "one that 'claviger ca init' has created"
            throw CommandFailure("\(error); --ca must name a directory with ca.pem and ca-key.pem, such as \(example)")
        }
    }

    /// Signs the request in a file, and writes the certificate and the authorities to the new file `out`. It warns of
    /// host names that the request asks for in vain.
    package func sign(requestAt request: String, as uri: SPIFFEID, hostNames: HostNames, days: Int, to out: String)
        throws -> CertificateSummary
    {
        let text = try TextFile.read(request, limit: CertificateFile.limit, droppingMark: true)
        let asked = try CertificateRequest(pem: text, for: uri, source: request)
        let leaf = try sign(asked.publicKey, as: uri, hostNames: hostNames, days: days)
        let names = CertificateSummary(leaf).hostNames
        try PrivateFile.write(
            CertificateFile.pem([leaf] + bundle(for: uri).certificates), to: out, mode: 0o644)
        let omitted = asked.hostNames.subtracting(names)
        if !omitted.isEmpty {
            Console.complain(
                "warning: the request asks for \(omitted); the certificate gets such names only from --dns and --ip"
            )
        }
        return CertificateSummary(leaf)
    }
}
