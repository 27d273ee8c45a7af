import CPKCS11
import ClientAPI
import FoundationEssentials
import KeyFormats
import KeyModel
import NIOCore
import Synchronization

/// Lists the token's pairs. Lists always come from a node; only what never changes is remembered.
final class KeyCatalog: Sendable {
    /// What is fixed when a key is made.
    struct Traits {
        let kind: PairKind
        let purpose: KeyPurpose?
    }

    private struct KeyIdentity: Hashable {
        let label: String
        let keyID: [UInt8]
    }

    /// The limit of each of the two caches. A full one is emptied.
    private static let maximumEntries = 20_000
    private static let concurrentReads = 8

    private let client: FailoverClient
    private let settings: TokenSettings
    private let log: TokenLog
    private let traits = Mutex<[KeyIdentity: Traits]>([:])
    private let publicKeys = Mutex<[ObjectReference.Version: PublicKeyInfo]>([:])

    init(client: FailoverClient, settings: TokenSettings, log: TokenLog) {
        self.client = client
        self.settings = settings
        self.log = log
    }

    /// One page of the pairs whose labels begin so, and the cursor of the next page, which is empty after the last.
    func page(
        beginning: String, cursor: String, by deadline: NIODeadline
    ) async throws(ClientError) -> (pairs: [TokenPair], next: String) {
        do throws(ClientError) {
            let prefix = settings.keyName(beginning.isEmpty ? settings.commonBeginning : beginning)
            let page = try await client.listKeyPairs(prefix: prefix, pageToken: cursor, timeout: deadline - .now())
            return (page.pairs.compactMap(pair), page.nextPageToken)
        } catch {
            // A node also refuses an identity whose rights cover only some keys, when it has none of them to show.
            guard error.code == .permissionDenied else { throw error }
            log.warn("a search finds nothing", because: "\(error)")
            return ([], "")
        }
    }

    /// Nil if the token does not show the pair.
    func pair(_ listed: Claviger_V1_KeyPair) -> TokenPair? {
        let label = String(listed.name.dropFirst(settings.keyName("").count))
        guard listed.name == settings.keyName(label), settings.shows(label: label),
            let kind = settings.kind(of: listed.algorithm)
        else { return nil }
        let pair = TokenPair(listed, label: label, kind: kind)
        traits.withLock { known in
            if known.count >= Self.maximumEntries { known = [:] }
            known[KeyIdentity(label: label, keyID: pair.version.keyID)] = Traits(kind: kind, purpose: pair.purpose)
        }
        return pair
    }

    /// Nil unless a list has shown the key. A forged reference therefore reaches no other key, not even by an alias.
    func traits(of object: ObjectReference, by deadline: NIODeadline) async throws(ClientError) -> Traits? {
        let identity = KeyIdentity(label: object.label, keyID: object.version.keyID)
        if let known = traits.withLock({ $0[identity] }) { return known }
        guard settings.shows(label: object.label) else { return nil }
        // Of all names that begin with the label, the label itself comes first.
        let found = try await page(beginning: object.label, cursor: "", by: deadline).pairs.first
        guard let found, found.label == object.label, found.version.keyID == identity.keyID else { return nil }
        return Traits(kind: found.kind, purpose: found.purpose)
    }

    /// How a call names exactly this version.
    func reference(to version: ObjectReference.Version, label: String) -> Claviger_V1_KeyReference {
        var reference = Claviger_V1_KeyReference(settings.keyName(label), version: version.number)
        reference.expectedKeyID = Data(version.keyID)
        reference.expectedVersionCreated = version.createdAt
        return reference
    }

    func publicKey(of pair: TokenPair, by deadline: NIODeadline) async throws(ClientError) -> PublicKeyInfo {
        if let known = publicKeys.withLock({ $0[pair.version] }) { return known }
        let key = reference(to: pair.version, label: pair.label)
        let answer = try await client.publicKey(key, timeout: deadline - .now())
        guard let parsed = try? KeyFile(Array(answer.publicKey), path: nil).publicKey() else {
            throw ClientError(.internalError, "the public key of \(key.name) cannot be read")
        }
        publicKeys.withLock { known in
            if known.count >= Self.maximumEntries { known = [:] }
            known[pair.version] = parsed
        }
        return parsed
    }

    /// The pairs in their order, without those whose public key a policy or the key's state withholds.
    func withPublicKeys(
        _ pairs: [TokenPair], by deadline: NIODeadline
    ) async throws -> [(pair: TokenPair, publicKey: PublicKeyInfo)] {
        var found = [PublicKeyInfo?](repeating: nil, count: pairs.count)
        try await withThrowingTaskGroup(of: Fetched.self) { group in
            for (place, pair) in pairs.enumerated() {
                if place >= Self.concurrentReads, let done = try await group.next() { found[done.place] = done.key }
                group.addTask {
                    let key = try await self.visiblePublicKey(of: pair, by: deadline)
                    return Fetched(place: place, key: key)
                }
            }
            for try await done in group { found[done.place] = done.key }
        }
        return zip(pairs, found).compactMap { pair, key in key.map { (pair, $0) } }
    }

    private struct Fetched {
        let place: Int
        let key: PublicKeyInfo?
    }

    private func visiblePublicKey(of pair: TokenPair, by deadline: NIODeadline) async throws -> PublicKeyInfo? {
        do throws(ClientError) {
            return try await publicKey(of: pair, by: deadline)
        } catch {
            guard TokenError(error).code == CKR_KEY_FUNCTION_NOT_PERMITTED else { throw error }
            log.warn("a search leaves a key out", because: "\(error)")
            return nil
        }
    }
}
