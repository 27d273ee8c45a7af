import Addressing
import Files
import FoundationEssentials
package import Transport

extension ClientConfiguration {
    /// Makes the client call another federation, of which its own trust domain is a partner. It then accepts only nodes
    /// of the file's trust domain and authorities. The file's endpoints count if the configuration has none.
    package mutating func trust(file path: String) throws(TransportError) {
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
        trustDomain = declaration.trustDomain
        try credentials.trust(only: declaration.authorities.map(Array.init), from: path)
        guard endpoints.isEmpty else { return }
        for text in declaration.federation.endpoints {
            guard let place = try? HostPort(parsing: text), HostPort.isHost(place.host) else {
                throw TransportError("\(path): endpoints: each must be host:port")
            }
            endpoints.append(ClientEndpoint(host: place.host, port: place.port))
        }
        guard !endpoints.isEmpty else { throw TransportError("\(path): the file has no endpoints: specify one") }
    }
}
