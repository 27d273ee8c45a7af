import FoundationEssentials
package import NIOCore

extension FailoverClient {
    /// Adds a version with the value of an earlier one. It is refused if another write comes in between.
    package func rollBackSecret(
        _ name: String, to version: UInt64, timeout: TimeAmount? = nil
    ) async throws(ClientError) -> Claviger_V1_SecretVersion {
        let current = try await getSecret(name, timeout: timeout).version.number
        let value = try await getSecret(name, version: version, timeout: timeout).readableValue(of: name)
        return try await putSecret(name, value: value, cas: current, timeout: timeout)
    }
}

extension Claviger_V1_GetSecretResponse {
    /// Throws `invalidKeyState` for a deleted or destroyed version.
    package func readableValue(of name: String) throws(ClientError) -> [UInt8] {
        guard value.isEmpty else { return Array(value) }
        let state = version.destroyed ? "destroyed" : "deleted: undelete it, or read another version"
        throw ClientError(.invalidKeyState, "version \(version.number) of \(name) is \(state)")
    }
}

extension Claviger_V1_SecretMetadata {
    package init(_ pairs: [String: String]) {
        self.init()
        for (name, value) in pairs.sorted(by: { $0.key < $1.key }) {
            var entry = Claviger_V1_SecretMetadataEntry()
            entry.name = name
            entry.value = value
            entries.append(entry)
        }
    }
}
