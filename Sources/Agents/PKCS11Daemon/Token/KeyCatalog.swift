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
        let verifies: Bool

        init(_ pair: TokenPair) {
            kind = pair.kind
            purpose = pair.purpose
            verifies = pair.verifies
        }
    }

    private struct KeyIdentity: Hashable {
        let name: String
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

    /// One page of the pairs, and the cursor of the next page, which is empty after the last.
    func page(cursor: String, by deadline: NIODeadline) async throws(ClientError) -> (pairs: [TokenPair], next: String)
    {
        try await page(beginning: settings.commonBeginning, cursor: cursor, by: deadline)
    }

    private func page(
        beginning: String, cursor: String, by deadline: NIODeadline
    ) async throws(ClientError) -> (pairs: [TokenPair], next: String) {
        do throws(ClientError) {
            let page = try await client.listKeyPairs(
                prefix: settings.keyName(beginning), pageToken: cursor, timeout: deadline - .now())
            return (page.pairs.compactMap(pair), page.nextPageToken)
        } catch {
            try findNothing(because: error)
            return ([], "")
        }
    }

    /// A node also refuses an identity whose rights cover only some keys, when it has none of them to show.
    private func findNothing(because error: ClientError) throws(ClientError) {
        guard error.code == .permissionDenied else { throw error }
        log.warn("a search finds nothing", because: "\(error)")
    }

    /// Nil unless the token shows a pair with this name.
    func pair(named name: String, by deadline: NIODeadline) async throws(ClientError) -> TokenPair? {
        guard settings.shows(name: name) else { return nil }
        // Of all names that begin so, the name itself comes first.
        let first = try await page(beginning: name, cursor: "", by: deadline).pairs.first
        return first?.name == name ? first : nil
    }

    /// Nil unless the token shows a pair with this label.
    func pair(labelled label: [UInt8], by deadline: NIODeadline) async throws(ClientError) -> TokenPair? {
        guard (1...PairAttributes.maximumShownLabelBytes).contains(label.count) else { return nil }
        do throws(ClientError) {
            return try await client.findKeyPair(labelled: label, in: settings.tenant, timeout: deadline - .now())
                .flatMap(pair)
        } catch {
            if error.needsUpgrade { return try await pair(named: String(decoding: label, as: UTF8.self), by: deadline) }
            try findNothing(because: error)
            return nil
        }
    }

    /// The first pair that is wanted. Only the public keys of candidates are read.
    func first(
        among isCandidate: (TokenPair) -> Bool = { _ in true }, by deadline: NIODeadline,
        where isWanted: (TokenPair, PublicKeyInfo) throws -> Bool
    ) async throws -> (pair: TokenPair, publicKey: PublicKeyInfo)? {
        var cursor = ""
        repeat {
            let page = try await page(cursor: cursor, by: deadline)
            let known = try await withPublicKeys(page.pairs.filter(isCandidate), by: deadline)
            if let found = try known.first(where: { try isWanted($0.pair, $0.publicKey) }) { return found }
            cursor = page.next
        } while !cursor.isEmpty
        return nil
    }

    /// Nil if the token does not show the pair.
    func pair(_ listed: Claviger_V1_KeyPair) -> TokenPair? {
        guard let name = settings.lastPart(of: listed.name), settings.shows(name: name),
            let kind = settings.kind(of: listed.algorithm)
        else { return nil }
        let pair = TokenPair(listed, name: name, kind: kind)
        traits.withLock { known in
            if known.count >= Self.maximumEntries { known = [:] }
            known[KeyIdentity(name: name, keyID: pair.version.keyID)] = Traits(pair)
        }
        return pair
    }

    /// Nil unless a list has shown the key. A forged reference therefore reaches no other key, not even by an alias.
    func traits(of object: ObjectReference, by deadline: NIODeadline) async throws(ClientError) -> Traits? {
        let identity = KeyIdentity(name: object.name, keyID: object.version.keyID)
        if let known = traits.withLock({ $0[identity] }) { return known }
        guard let found = try await pair(named: object.name, by: deadline), found.version.keyID == identity.keyID else {
            return nil
        }
        return Traits(found)
    }

    /// How a call names exactly this version.
    func reference(to version: ObjectReference.Version, named name: String) -> Claviger_V1_KeyReference {
        var reference = Claviger_V1_KeyReference(settings.keyName(name), version: version.number)
        reference.expectedKeyID = Data(version.keyID)
        reference.expectedVersionCreated = version.createdAt
        return reference
    }

    /// A change that a node makes only while this version is the primary one.
    func change(of version: ObjectReference.Version, named name: String) -> Claviger_V1_ChangeKeyPairRequest {
        var request = Claviger_V1_ChangeKeyPairRequest()
        request.name = settings.keyName(name)
        request.expectedKeyID = Data(version.keyID)
        request.expectedVersionCreated = version.createdAt
        return request
    }

    func publicKey(of pair: TokenPair, by deadline: NIODeadline) async throws(ClientError) -> PublicKeyInfo {
        if let known = publicKeys.withLock({ $0[pair.version] }) { return known }
        let key = reference(to: pair.version, named: pair.name)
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
