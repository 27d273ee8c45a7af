import FoundationEssentials
package import NIOCore
import SwiftProtobuf

/// The methods of the secret service.
package enum SecretMethod: String, CaseIterable, Sendable {
    case putSecret = "PutSecret"
    case getSecret = "GetSecret"
    case describeSecret = "DescribeSecret"
    case listSecrets = "ListSecrets"
    case changeSecretVersions = "ChangeSecretVersions"
    case configureSecret = "ConfigureSecret"
    case importSecret = "ImportSecret"
    case getSecretDefaults = "GetSecretDefaults"
    case setSecretDefaults = "SetSecretDefaults"
    case listSecretReceipts = "ListSecretReceipts"
    case signSecretReceipt = "SignSecretReceipt"
    case generateSecret = "GenerateSecret"
    case listSecretSchedules = "ListSecretSchedules"
    case stopSecretSchedule = "StopSecretSchedule"
    case putSecretRule = "PutSecretRule"
    case listSecretRules = "ListSecretRules"
    case removeSecretRule = "RemoveSecretRule"

    /// The largest request of the methods that carry a value, which has room for the value's metadata too.
    package static let largestRequestBytes = (1 << 20) + (128 << 10)

    package var path: String { "/claviger.v1.SecretService/\(rawValue)" }
}

/// A secret's name is `placement/tenant/mount/path`, and its value is a JSON object. A client reads its own writes at
/// every holder.
extension FailoverClient {
    /// A node writes a value of up to this size in one log entry.
    private static let smallValueBytes = 48 << 10
    /// What a node may need in addition to move 1 MiB between regions.
    private static let timeForLargeValue = TimeAmount.seconds(4)

    /// Adds a version. With `cas` the call is refused unless that is the current version, where zero means none.
    package func putSecret(
        _ name: String, value: [UInt8], cas: UInt64? = nil, isPatch: Bool = false, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_SecretVersion {
        var request = Claviger_V1_PutSecretRequest()
        request.name = name
        request.value = try Self.secretValue(Data(value))
        if let cas { request.cas = cas }
        request.isPatch = isPatch
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        let reply: Claviger_V1_PutSecretResponse = try await send(
            .putSecret, request, about: name, mayBeLarge: isPatch || value.count > Self.smallValueBytes,
            timeout: timeout)
        writtenSecrets.note(reply.consistencyToken, for: name)
        return reply.version
    }

    /// Version 0 stands for the current one. A deleted or destroyed version comes with an empty value.
    package func getSecret(
        _ name: String, version: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_GetSecretResponse {
        var request = Claviger_V1_GetSecretRequest()
        request.name = name
        request.version = version
        request.consistencyToken = writtenSecrets.token(for: name)
        return try await send(.getSecret, request, about: name, mayBeLarge: true, timeout: timeout)
    }

    /// The settings and the versions of a secret.
    package func describeSecret(_ name: String, timeout: TimeAmount? = nil) async throws(ClientError)
        -> Claviger_V1_Secret
    {
        var request = Claviger_V1_DescribeSecretRequest()
        request.name = name
        request.consistencyToken = writtenSecrets.token(for: name)
        let reply: Claviger_V1_DescribeSecretResponse = try await send(
            .describeSecret, request, about: name, timeout: timeout)
        return reply.secret
    }

    /// One page of the names in a mount or a folder, relative to it. The names of folders end with a slash.
    package func secretPage(
        in folder: String, recursive: Bool, pageSize: UInt32 = 0, pageToken: String, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_ListSecretsResponse {
        var request = Claviger_V1_ListSecretsRequest()
        request.folder = folder.utf8.last == UInt8(ascii: "/") ? String(folder.dropLast()) : folder
        request.recursive = recursive
        request.pageSize = pageSize
        request.pageToken = pageToken
        request.consistencyToken = writtenSecrets.token(for: folder)
        return try await send(.listSecrets, request, about: folder, timeout: timeout)
    }

    /// The names of all pages.
    package func listSecrets(
        in folder: String, recursive: Bool = false, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> [String] {
        var names: [String] = []
        var tokens: Set<[UInt8]> = []
        var token = ""
        repeat {
            let page = try await secretPage(in: folder, recursive: recursive, pageToken: token, timeout: timeout)
            guard tokens.insert(Array(page.nextPageToken.utf8)).inserted else {
                throw ClientError(.internalError, "the pages of the list do not advance")
            }
            names += page.names
            token = page.nextPageToken
        } while !token.isEmpty
        return names
    }

    /// Deletes, undeletes or destroys versions, or removes the whole secret.
    package func changeSecret(
        _ name: String, _ change: Claviger_V1_ChangeSecretVersionsRequest.Change, versions: [UInt64] = [],
        timeout: TimeAmount? = nil
    ) async throws(ClientError) {
        var request = Claviger_V1_ChangeSecretVersionsRequest()
        request.name = name
        request.change = change
        request.versions = versions
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        try await write(.changeSecretVersions, request, about: name, timeout: timeout)
    }

    /// Absent settings stay as they are. `metadata` replaces all custom metadata.
    package func configureSecret(
        _ name: String, settings: Claviger_V1_SecretSettings, metadata: Claviger_V1_SecretMetadata? = nil,
        keepingOtherMetadata: Bool = false, timeout: TimeAmount? = nil
    ) async throws(ClientError) {
        var request = Claviger_V1_ConfigureSecretRequest()
        request.name = name
        request.settings = settings
        if let metadata { request.customMetadata = metadata }
        request.keepsOtherMetadata = keepingOtherMetadata
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        try await write(.configureSecret, request, about: name, timeout: timeout)
    }

    /// Adds the idempotency key to the request.
    package func importSecret(_ request: Claviger_V1_ImportSecretRequest) async throws(ClientError) {
        var request = request
        request.value = try Self.secretValue(request.value)
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        try await write(
            .importSecret, request, about: request.name, mayBeLarge: request.value.count > Self.smallValueBytes)
    }

    /// `mount` is `placement/tenant/mount`.
    package func secretDefaults(ofMount mount: String) async throws(ClientError) -> Claviger_V1_SecretSettings {
        var request = Claviger_V1_GetSecretDefaultsRequest()
        request.mount = mount
        request.consistencyToken = writtenSecrets.token(for: mount)
        let reply: Claviger_V1_GetSecretDefaultsResponse = try await send(.getSecretDefaults, request, about: mount)
        return reply.settings
    }

    /// Absent settings stay as they are.
    package func setSecretDefaults(_ settings: Claviger_V1_SecretSettings, ofMount mount: String)
        async throws(ClientError)
    {
        var request = Claviger_V1_SetSecretDefaultsRequest()
        request.mount = mount
        request.settings = settings
        request.idempotencyKey = Data(Self.newIdempotencyKey())
        try await write(.setSecretDefaults, request, about: mount)
    }

    /// The receipts of the secrets that have had this name, oldest first. Version 0 stands for any.
    package func secretReceipts(
        _ name: String, version: UInt64 = 0, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> [Claviger_V1_SecretReceipt] {
        var request = Claviger_V1_ListSecretReceiptsRequest()
        request.name = name
        request.version = version
        let reply: Claviger_V1_ListSecretReceiptsResponse = try await send(
            .listSecretReceipts, request, about: name, timeout: timeout)
        return reply.receipts
    }

    /// The latest of these receipts as a signed document.
    package func signedSecretReceipt(_ name: String, version: UInt64 = 0, format: String) async throws(ClientError)
        -> [UInt8]
    {
        var request = Claviger_V1_SignSecretReceiptRequest()
        request.name = name
        request.version = version
        request.format = format
        let reply: Claviger_V1_SignSecretReceiptResponse = try await send(.signSecretReceipt, request, about: name)
        return Array(reply.document)
    }

    func write(
        _ method: SecretMethod, _ request: some Message, about name: String, mayBeLarge: Bool = false,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) {
        let reply: Claviger_V1_ChangeSecretResponse = try await send(
            method, request, about: name, mayBeLarge: mayBeLarge, timeout: timeout)
        writtenSecrets.note(reply.consistencyToken, for: name)
    }

    func send<Request: Message, Response: Message>(
        _ method: SecretMethod, _ request: Request, about name: String, mayBeLarge: Bool = false,
        timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Response {
        guard CiphertextRoute.placement(ofKey: name) != nil else {
            throw ClientError(
                .invalidRequest,
                "a secret's name must have the form placement/tenant/mount/path, such as eu/acme/secret/shop/db")
        }
        let writes: [SecretMethod] = [
            .putSecret, .changeSecretVersions, .configureSecret, .importSecret, .setSecretDefaults, .generateSecret,
            .stopSecretSchedule, .putSecretRule, .removeSecretRule,
        ]
        let isWrite = writes.contains(method)
        return try await send(
            method.path, request, route: try route(toKey: name, isWrite: isWrite), mayHedge: !isWrite, timeout: timeout,
            extraReplyTime: mayBeLarge ? Self.timeForLargeValue : .zero)
    }

    /// Beyond the limit of requests, a node could only say that the message is too large.
    private static func secretValue(_ value: Data) throws(ClientError) -> Data {
        guard value.count <= SecretMethod.largestRequestBytes - (64 << 10) else {
            throw ClientError(
                .invalidRequest, "the value has \(value.count) bytes, and a secret holds 1 MiB: split it into several")
        }
        return value
    }
}
