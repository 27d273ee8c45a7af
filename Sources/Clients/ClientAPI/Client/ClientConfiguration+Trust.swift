import Addressing
import Files
import FoundationEssentials
package import Transport

extension ClientConfiguration {
    /// Makes the client call another federation, of which its own trust domain is a partner. It then accepts only nodes
    /// of the file's trust domain and authorities. The file's endpoints count if the configuration has none.
    ///
    /// A client that follows its identity follows the file's authorities too.
    package mutating func trust(file path: String) throws(TransportError) {
        let declaration = try Self.declaration(in: path)
        trustDomain = declaration.trustDomain
        try trustAuthorities(of: declaration, in: path)
        guard endpoints.isEmpty else { return }
        for text in declaration.federation.endpoints {
            guard let place = try? HostPort(parsing: text), HostPort.isHost(place.host) else {
                throw TransportError("\(path): endpoints: each must be host:port")
            }
            endpoints.append(ClientEndpoint(host: place.host, port: place.port))
        }
        guard !endpoints.isEmpty else { throw TransportError("\(path): the file has no endpoints: specify one") }
    }

    private mutating func trustAuthorities(
        of first: Claviger_V1_PartnerDeclaration, in path: String
    ) throws(TransportError) {
        guard let report = credentials.files?.report, let directory = credentials.directory else {
            return try credentials.trust(only: first.authorities.map(Array.init), from: path)
        }
        let isReadOnce = FileVersions.isStream(path)
        let files = try TLSCredentials.follow(directory, and: isReadOnce ? [] : [path], report: report) {
            (credentials: inout TLSCredentials) throws(TransportError) in
            let latest = isReadOnce ? first : try Self.declaration(in: path)
            guard latest.trustDomain == first.trustDomain else {
                throw TransportError(
                    "\(path): the file is of \(latest.trustDomain), and no longer of \(first.trustDomain): restart "
                        + "the program to call another federation")
            }
            try credentials.trust(only: latest.authorities.map(Array.init), from: path)
        }
        credentials = TLSCredentials(following: files)
    }

    private static func declaration(in path: String) throws(TransportError) -> Claviger_V1_PartnerDeclaration {
        let declaration: Claviger_V1_PartnerDeclaration
        do {
            let file = try TrustFile(path: path)
            try file.checkTrustDomain(path: path)
            declaration = file.declaration
        } catch {
            throw TransportError("\(error)")
        }
        guard !declaration.trustDomain.isEmpty else {
            throw TransportError(
                "\(path): the authorities do not name one trust domain: use the output of 'claviger partner describe'")
        }
        return declaration
    }
}
