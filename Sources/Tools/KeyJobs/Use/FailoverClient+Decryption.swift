import Administration
package import ClientAPI
package import FoundationEssentials

extension FailoverClient {
    /// Decrypts, and adds to a refusal what the node does not say about the copies of partners' keys.
    ///
    /// - Parameter name: the key that the ciphertext must belong to. Nil or empty accepts any.
    package func plaintext(of ciphertext: [UInt8], key name: String?, context: [String: String], allowCompromised: Bool)
        async throws -> Data
    {
        let key = name ?? ""
        do throws(ClientError) {
            return try await decrypt(
                ciphertext: ciphertext, context: context, key: key, allowCompromised: allowCompromised
            ).plaintext
        } catch {
            if name == nil, error.reason == ReasonName.unknownPlacement {
                throw ClientError(error.code, error.message + ". For a partner's ciphertext, name the copy of its key")
            }
            guard error.code == .ciphertextRejected,
                let state = await KeyCopy.stateOfMissingCopy(key, for: ciphertext, by: self)
            else { throw error }
            throw ClientError(error.code, "\(error.message). The subscription \(key) is \(state), and has no copy")
        }
    }
}
