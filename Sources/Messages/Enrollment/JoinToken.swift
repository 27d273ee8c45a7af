package import Addressing
package import Files
import FoundationEssentials
import SwiftASN1
import SwiftProtobuf
package import Topology
package import X509

/// All that a new node needs to get its first certificate. Prints as its name, never as its secret.
package struct JoinToken: Sendable, Equatable, CustomStringConvertible, CustomReflectable {
    package let secret: [UInt8]
    /// What the signer has bound the secret to.
    package let identity: SPIFFEID
    package var signer: HostPort
    /// The secret is told only to a signer of this authority.
    package let authority: Certificate

    private static let prefix = "claviger-join-1."

    package init(secret: [UInt8], identity: SPIFFEID, signer: HostPort, authority: Certificate) {
        self.secret = secret
        self.identity = identity
        self.signer = signer
        self.authority = authority
    }

    /// Reads a token, also one that a mail has broken into lines. `source` names it in errors.
    package init(parsing text: String, source: String) throws(LocatedError) {
        let text = text.filter { !$0.isWhitespace }
        guard text.hasPrefix(Self.prefix) else {
            throw LocatedError(source, "this is not a join token, which begins with \(Self.prefix)")
        }
        guard let bytes = Data(base64Encoded: String(text.dropFirst(Self.prefix.count))),
            let content = try? Claviger_V1_JoinTokenContent(serializedBytes: Array(bytes)), content.secret.count == 32,
            let identity = try? SPIFFEID(content.identity), identity.nodeName != nil,
            let signer = try? HostPort(parsing: content.signer), HostPort.isHost(signer.host),
            let authority = try? Certificate(derEncoded: Array(content.authority))
        else { throw LocatedError(source, "the join token is damaged or truncated") }
        self.init(secret: Array(content.secret), identity: identity, signer: signer, authority: authority)
    }

    /// One line, with the secret in it.
    package func text() throws -> String {
        var content = Claviger_V1_JoinTokenContent()
        content.secret = Data(secret)
        content.identity = identity.uri
        content.signer = signer.description
        content.authority = Data(try authority.serializeAsPEM().derBytes)
        return Self.prefix + Data(try content.serializedBytes() as [UInt8]).base64EncodedString()
    }

    package var description: String { "join token of \(identity)" }
    package var customMirror: Mirror { Mirror(self, children: ["identity": identity]) }
}
