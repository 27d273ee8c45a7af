import Crypto
import FoundationEssentials
package import KeyModel

/// Verifies approvals with ECDSA on P-256.
package struct P256ApprovalVerifier: ApprovalVerifier {
    package init() {}

    package func encode(_ command: KeyCommand) -> [UInt8] { KeyCommandCodec.encode(command) }
    package func digest(_ bytes: [UInt8]) -> [UInt8] { Array(SHA256.hash(data: bytes)) }

    package func isPublicKey(_ bytes: [UInt8]) -> Bool {
        (try? P256.Signing.PublicKey(x963Representation: bytes))?.x963Representation.elementsEqual(bytes) ?? false
    }

    package func isValid(_ signature: [UInt8], of message: [UInt8], by publicKey: [UInt8]) -> Bool {
        guard signature.count == 64, let key = try? P256.Signing.PublicKey(x963Representation: publicKey),
            let signature = try? P256.Signing.ECDSASignature(rawRepresentation: signature)
        else { return false }
        return key.isValidSignature(signature, for: message)
    }
}
