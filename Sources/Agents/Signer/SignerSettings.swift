package import ClientAPI

/// What a signer is started with.
package struct SignerSettings: Sendable {
    /// The directory of the authority.
    let authority: String
    /// Who is asked before a renewal; without any, nothing is renewed.
    let nodes: [ClientEndpoint]
    /// The term of first certificates, and the longest of renewed ones.
    let days: Int
    /// The file that says who may enroll; without it, nobody may.
    let callers: String?
    /// The only directory that the signer writes to.
    let stateDirectory: String

    /// Without `state`, the signer writes to the directory of the authority.
    package init(authority: String, nodes: [ClientEndpoint], days: Int, callers: String?, state: String?) {
        self.authority = authority
        self.nodes = nodes
        self.days = days
        self.callers = callers
        stateDirectory = state ?? authority
    }
}
