import ClientAPI
import FoundationEssentials
import KeyCrypto

/// The key of the placement to which material is wrapped on this machine. It is looked up when the first key needs it.
actor WrappingKey {
    /// The name in the tenant, unless the operator names another key.
    static let defaultName = "vault-migration"

    let name: String
    private let mayCreate: Bool
    private let client: FailoverClient
    /// A SubjectPublicKeyInfo in DER.
    private var lookup: Task<[UInt8], any Error>?

    init(named name: String?, in tenant: String, client: FailoverClient) {
        self.name = name ?? "\(tenant)/\(Self.defaultName)"
        self.client = client
        mayCreate = name == nil
    }

    /// Throws a `MigrationFailure`, because no key can move without it.
    func publicKey() async throws -> [UInt8] {
        let lookup = self.lookup ?? Task { try await self.find() }
        self.lookup = lookup
        do {
            return try await lookup.value
        } catch let error as ClientError {
            throw MigrationFailure(
                "the wrapping key \(name) cannot be used: \(error). Name a key with the purpose import by "
                    + "--wrapping-key")
        }
    }

    private func find() async throws -> [UInt8] {
        var answer: Claviger_V1_PublicKeyResponse
        do {
            answer = try await client.publicKey(Claviger_V1_KeyReference(name))
        } catch {
            guard mayCreate, error.code == .keyNotFound else { throw error }
            try await create()
            answer = try await client.publicKey(Claviger_V1_KeyReference(name))
        }
        // Callers can decrypt what is wrapped to any other key.
        guard answer.purpose == "import" else {
            throw ClientError(.invalidRequest, "its purpose is \(answer.purpose), not import")
        }
        return Array(answer.publicKey)
    }

    private func create() async throws(ClientError) {
        do {
            _ = try await client.createKey(name, algorithm: "ml-kem-768", purpose: "import")
        } catch {
            // A second run was faster.
            guard error.code == .alreadyExists else { throw error }
        }
    }
}
