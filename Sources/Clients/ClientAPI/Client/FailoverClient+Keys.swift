import FoundationEssentials
package import NIOCore

extension Claviger_V1_CreateKeyRequest {
    package init(
        _ name: String, algorithm: String, purpose: String, exportable: Bool, releasable: Bool = false,
        tags: [String: String]
    ) {
        self.init()
        self.name = name
        self.algorithm = algorithm
        self.purpose = purpose
        self.exportable = exportable
        self.releasable = releasable
        self.tags = tags
    }
}

extension FailoverClient {
    /// Makes a key. An empty `algorithm` or `purpose` means the default one.
    package func createKey(
        _ name: String, algorithm: String = "", purpose: String = "", exportable: Bool = false,
        releasable: Bool = false, tags: [String: String] = [:], idempotencyKey: [UInt8]? = nil,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        var request = Claviger_V1_CreateKeyRequest(
            name, algorithm: algorithm, purpose: purpose, exportable: exportable, releasable: releasable, tags: tags)
        request.idempotencyKey = Data(idempotencyKey ?? Self.newIdempotencyKey())
        return try await send(
            KeyMethod.createKey, request, toKey: name, isWrite: true, timeout: timeout,
            extraTime: Self.extraTime(for: algorithm))
    }

    /// The key as a holder has it, or with `confirmed` as a quorum has it now.
    package func describeKey(
        _ name: String, confirmed: Bool = false, token: [UInt8] = [], timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_Key {
        try await keyDetails(name, confirmed: confirmed, token: token, timeout: timeout).key
    }

    /// As `describeKey`, with the key's description and ARN.
    package func keyDetails(_ name: String, confirmed: Bool, token: [UInt8] = [], timeout: TimeAmount? = nil)
        async throws(ClientError) -> Claviger_V1_KeyResponse
    {
        var request = Claviger_V1_DescribeKeyRequest()
        request.confirmed = confirmed
        request.name = name
        request.consistencyToken = Data(token)
        return try await send(
            KeyMethod.describeKey, request, toKey: name, isWrite: false, timeout: timeout)
    }

    /// One page of keys. `prefix` names at least the placement: `eu/` or `eu/acme/`.
    package func listKeys(
        prefix: String, pageSize: UInt32 = 100, pageToken: String = "", token: [UInt8] = [], timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ListKeysResponse {
        var request = Claviger_V1_ListKeysRequest()
        request.prefix = prefix
        request.pageSize = pageSize
        request.pageToken = pageToken
        request.consistencyToken = Data(token)
        return try await send(KeyMethod.listKeys, request, toKey: prefix, isWrite: false, timeout: timeout)
    }

    /// Makes a new version the primary one. `expectedGeneration` 0 means whatever it is. `algorithm`, where it is
    /// known, tells how long a node may take.
    package func rotateKey(
        _ name: String, expectedGeneration: UInt64 = 0, withoutPartners: Bool = false, algorithm: String = "",
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        var request = Claviger_V1_RotateKeyRequest()
        request.name = name
        request.withoutPartners = withoutPartners
        request.expectedGeneration = expectedGeneration
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(
            KeyMethod.rotateKey, request, toKey: name, isWrite: true, timeout: timeout,
            extraTime: Self.extraTime(for: algorithm))
    }

    /// Stops all use of a key. `expectedGeneration` 0 means whatever it is.
    package func disableKey(
        _ name: String, expectedGeneration: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        try await changeKey(KeyMethod.disableKey, name, expectedGeneration, timeout)
    }

    /// Allows use of a key again. `expectedGeneration` 0 means whatever it is.
    package func enableKey(
        _ name: String, expectedGeneration: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        try await changeKey(KeyMethod.enableKey, name, expectedGeneration, timeout)
    }

    private func changeKey(
        _ method: String, _ name: String, _ expectedGeneration: UInt64, _ timeout: TimeAmount?
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        var request = Claviger_V1_ChangeKeyRequest()
        request.name = name
        request.expectedGeneration = expectedGeneration
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(method, request, toKey: name, isWrite: true, timeout: timeout)
    }

    /// Replaces the description. An empty text removes it.
    package func setKeyDescription(_ name: String, to text: String) async throws(ClientError) -> Claviger_V1_KeyResponse
    {
        var request = Claviger_V1_SetKeyDescriptionRequest()
        request.name = name
        request.keyDescription = text
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(KeyMethod.setKeyDescription, request, toKey: name, isWrite: true, timeout: nil)
    }

    /// Sets and removes some tags, and leaves the others.
    package func changeKeyTags(_ name: String, setting tags: [String: String], removing names: [String])
        async throws(ClientError) -> Claviger_V1_KeyResponse
    {
        var request = Claviger_V1_ChangeKeyTagsRequest()
        request.name = name
        request.set = tags
        request.remove = names
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(KeyMethod.changeKeyTags, request, toKey: name, isWrite: true, timeout: nil)
    }

    /// Replaces all tags.
    package func setKeyTags(
        _ name: String, tags: [String: String], expectedGeneration: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_KeyResponse {
        var request = Claviger_V1_SetKeyTagsRequest()
        request.name = name
        request.tags = tags
        request.expectedGeneration = expectedGeneration
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        return try await send(KeyMethod.setKeyTags, request, toKey: name, isWrite: true, timeout: timeout)
    }
}
