import FoundationEssentials
import KeyModel

/// What a caller binds a ciphertext to. Empty bytes count as absent.
package struct TransitBinding: Sendable {
    /// Only a derived key reads it, and such a key requires it.
    package let context: [UInt8]
    let associatedData: [UInt8]

    package init(context: [UInt8], associatedData: [UInt8]) {
        self.context = context
        self.associatedData = associatedData
    }

    /// The encryption context, which conditions of policies and grants see.
    func pairs(isDerived: Bool) -> [(key: String, value: String)] {
        let fields = [("associated_data", associatedData), ("context", isDerived ? context : [])]
        return fields.filter { !$0.1.isEmpty }.map { ($0.0, Data($0.1).base64EncodedString()) }
    }

    /// Why a key cannot encrypt or decrypt with this binding, or nil.
    func problem(with key: Key) -> KMSError? {
        guard key.purpose == .encryptDecrypt else {
            let advice = key.isRSA ? ": its purpose is sign, and only an RSA key with purpose encrypt encrypts" : ""
            return KMSError(
                reason: .wrongPurpose, "message encryption not supported for key type \(key.typeName)\(advice)")
        }
        if key.isRSA, !associatedData.isEmpty {
            return KMSError(.invalidRequest, "associated_data is not supported for key type \(key.typeName)")
        }
        guard key.transit.isDerived, context.isEmpty else { return nil }
        return KMSError(.invalidRequest, "missing 'context' for key derivation: the key is derived, so it needs one")
    }
}
