import ClientAPI
import FoundationEssentials
import StreamEncryption

extension KeyClient {
    /// Encrypts pieces of bytes in constant memory, in the format of `claviger encrypt --stream`.
    ///
    /// Nothing happens until the result is iterated. Each iteration asks the federation for one data key.
    public func encryptStream<Source: AsyncSequence>(_ plaintext: Source, key: KeyReference) -> CipherSequence<Source>
    where Source.Element: Sequence<UInt8> {
        CipherSequence(source: plaintext, client: self, operation: .encrypt(key: key))
    }

    /// Decrypts the pieces of a stream, however they are cut. With `key`, a stream of another key is refused.
    ///
    /// Every element is authentic, but the plaintext is complete only if the iteration ends without an error.
    public func decryptStream<Source: AsyncSequence>(
        _ ciphertext: Source, key: String? = nil, context: [String: String] = [:], allowCompromised: Bool = false
    ) -> CipherSequence<Source> where Source.Element: Sequence<UInt8> {
        CipherSequence(
            source: ciphertext, client: self,
            operation: .decrypt(key: key, context: context, allowCompromised: allowCompromised))
    }

    func encryptingCipher(key: KeyReference) async throws(ClientError) -> StreamCipher {
        let dataKey = try await client.dataKey(key.message, length: UInt32(StreamCipher.keySize), timeout: limit)
        do {
            return try StreamCipher(encryptingWith: dataKey.plaintext, wrappedDataKey: Array(dataKey.ciphertext))
        } catch {
            throw ClientError(.internalError, "the node's data key cannot be used: \(error)")
        }
    }

    func decryptingCipher(
        for header: StreamHeader, key: String?, context: [String: String], allowCompromised: Bool
    ) async throws(ClientError) -> StreamCipher {
        let dataKey = try await decrypt(
            header.wrappedDataKey, key: key, context: context, allowCompromised: allowCompromised)
        do {
            return try StreamCipher(decrypting: header, dataKey: Data(dataKey))
        } catch {
            throw ClientError(error)
        }
    }
}

extension ClientError {
    init(_ error: StreamError) {
        switch error {
        case .tooLong: self.init(.invalidRequest, error.description)
        case .cipherFailed: self.init(.internalError, error.description)
        default: self.init(.ciphertextRejected, error.description)
        }
    }
}
