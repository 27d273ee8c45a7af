public import ClientAPI
public import FoundationEssentials

extension KeyClient {
    /// Makes a key. The defaults are `aes-256` and the algorithm's first purpose.
    public func createKey(
        _ name: String, algorithm: String? = nil, purpose: String? = nil, exportable: Bool = false,
        tags: [String: String] = [:]
    ) async throws(ClientError) -> KeyMetadata {
        KeyMetadata(
            try await client.createKey(
                name, algorithm: algorithm ?? "", purpose: purpose ?? "", exportable: exportable, tags: tags,
                timeout: limit
            ).key)
    }

    /// Makes 1 to 1000 keys of one placement, all of one kind. Each has its own result, in the order of the names.
    public func createKeys(
        _ names: [String], algorithm: String? = nil, purpose: String? = nil, exportable: Bool = false,
        tags: [String: String] = [:]
    ) async throws(ClientError) -> [Result<KeyMetadata, ClientError>] {
        let items = names.map {
            Claviger_V1_CreateKeyRequest(
                $0, algorithm: algorithm ?? "", purpose: purpose ?? "", exportable: exportable, tags: tags)
        }
        return try await client.createKeys(items, timeout: limit).map {
            $0.hasStatus ? .failure(ClientError($0.status)) : .success(KeyMetadata($0.key))
        }
    }

    /// Makes a key of material that is wrapped to the public half of `wrappingKey`, whose purpose is import.
    public func importKey(
        _ name: String, algorithm: String, purpose: String? = nil, exportable: Bool = false,
        tags: [String: String] = [:], wrapped: some Sequence<UInt8>, wrappingKey: KeyReference, expires: Date? = nil
    ) async throws(ClientError) -> KeyMetadata {
        let key = Claviger_V1_CreateKeyRequest(
            name, algorithm: algorithm, purpose: purpose ?? "", exportable: exportable, tags: tags)
        return KeyMetadata(
            try await client.importKey(
                key, wrapped: Array(wrapped), wrappingKey: wrappingKey.message, expires: expires, timeout: limit
            ).key)
    }

    /// Adds a version to an imported key, and makes it the primary one as `rotateKey` does. Fails with
    /// `approvalRequired` until the placement's approvers have signed, if it has any.
    public func importKeyVersion(
        _ name: String, algorithm: String? = nil, wrapped: some Sequence<UInt8>, wrappingKey: KeyReference,
        expires: Date? = nil, ifGeneration generation: UInt64? = nil
    ) async throws(ClientError) -> KeyMetadata {
        KeyMetadata(
            try await client.importKeyVersion(
                name, algorithm: algorithm ?? "", wrapped: Array(wrapped), wrappingKey: wrappingKey.message,
                expires: expires, expectedGeneration: generation ?? 0, timeout: limit
            ).key)
    }

    /// The material of an exportable key, wrapped to a SubjectPublicKeyInfo in DER. Fails with `approvalRequired` until
    /// the placement's approvers have signed.
    public func exportKey(_ key: KeyReference, to recipient: some Sequence<UInt8>) async throws(ClientError)
        -> KeyOutput
    {
        KeyOutput(try await client.exportKey(key.message, to: Array(recipient), timeout: limit))
    }

    /// The key as the nearest node has it, or with `confirmed` as a quorum has it now.
    public func describeKey(_ name: String, confirmed: Bool = false) async throws(ClientError) -> KeyMetadata {
        KeyMetadata(try await client.describeKey(name, confirmed: confirmed, timeout: limit))
    }

    /// All keys that the caller may list and whose names begin with `prefix`: `eu/`, `eu/acme/` or more.
    public func listKeys(_ prefix: String) async throws(ClientError) -> [KeyMetadata] {
        var keys: [KeyMetadata] = []
        var pageToken = ""
        repeat {
            let page = try await client.listKeys(prefix: prefix, pageSize: 1000, pageToken: pageToken, timeout: limit)
            keys += page.keys.map(KeyMetadata.init)
            pageToken = page.nextPageToken
        } while !pageToken.isEmpty
        return keys
    }

    /// Makes a new version the primary one. Older versions go on decrypting.
    ///
    /// - Parameter generation: if it is given and no longer the key's, somebody else has changed the key, and the call
    ///   fails with `generationConflict`. The same holds for the other changes.
    public func rotateKey(_ name: String, ifGeneration generation: UInt64? = nil) async throws(ClientError)
        -> KeyMetadata
    {
        KeyMetadata(try await client.rotateKey(name, expectedGeneration: generation ?? 0, timeout: limit).key)
    }

    /// Stops all use of a key, until `enableKey`.
    public func disableKey(_ name: String, ifGeneration generation: UInt64? = nil) async throws(ClientError)
        -> KeyMetadata
    {
        KeyMetadata(try await client.disableKey(name, expectedGeneration: generation ?? 0, timeout: limit).key)
    }

    /// Allows the use of a disabled key again.
    public func enableKey(_ name: String, ifGeneration generation: UInt64? = nil) async throws(ClientError)
        -> KeyMetadata
    {
        KeyMetadata(try await client.enableKey(name, expectedGeneration: generation ?? 0, timeout: limit).key)
    }

    /// Replaces all tags of a key.
    public func setKeyTags(
        _ name: String, _ tags: [String: String], ifGeneration generation: UInt64? = nil
    ) async throws(ClientError) -> KeyMetadata {
        KeyMetadata(
            try await client.setKeyTags(name, tags: tags, expectedGeneration: generation ?? 0, timeout: limit).key)
    }
}
