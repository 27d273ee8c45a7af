import Bytes
import Files
import KMIPClient
import KeyCrypto
import NIOCore
import NIOPosix
import TTLV
import TextArmor
import Transport

/// A KMIP server, by AES-GCM in version 1.4. A KMIP key has no versions, so a wrap never has to be replaced.
struct KMIPKeyService: KeyService {
    private static let nonceSize = 12
    private static let tagSize = 16
    /// Some servers draw their own IV, of a whole block, whatever the request says.
    private static let nonceSizes = 12...16
    private static let answerLimits = TTLVLimits(size: ServiceRequest.answerLimit)
    /// The order of the fields is the specification's, in which servers read them.
    private static let parameters = TTLVItem.structure(
        .cryptographicParameters,
        [
            .enumeration(KMIPBlockCipherMode.gcm), .enumeration(KMIPAlgorithm.aes),
            .integer(.ivLength, Int32(8 * nonceSize)), .integer(.tagLength, Int32(tagSize)),
        ])

    private let key: KeyServiceKey
    private let kmip: KMIPKey
    private let owner: SealOwner

    init(_ key: KeyServiceKey, _ kmip: KMIPKey, owner: SealOwner) {
        self.key = key
        self.kmip = kmip
        self.owner = owner
    }

    func encrypt(_ plaintext: [UInt8]) throws(SealError) -> KeyServiceCiphertext {
        let ownNonce = try SealError.catching { try SystemRandom().bytes(Self.nonceSize) }
        let answer = try withSession { (session) throws(SealError) in
            try checkIsOtherFederation(in: session)
            let call = cipherCall(.encrypt, data: plaintext, nonce: ownNonce, tag: nil, boundTo: owner)
            return try payload(of: call, in: session)
        }
        let nonce = try field(.ivCounterNonce, of: answer, sizes: Self.nonceSizes, default: ownNonce)
        let tag = try field(.authenticatedEncryptionTag, of: answer, sizes: Self.tagSize...Self.tagSize)
        let data = try field(.data, of: answer, sizes: plaintext.count...plaintext.count)
        let bytes = [UInt8](bigEndian: UInt16(nonce.count)) + nonce + tag + data
        guard let ciphertext = KeyServiceCiphertext(version: "", bytes: bytes) else { throw lacks(.data) }
        return ciphertext
    }

    func decrypt(_ ciphertext: KeyServiceCiphertext, boundTo owner: SealOwner?) throws(SealError) -> [UInt8] {
        var reader = ByteReader(ciphertext.bytes)
        guard let nonce = reader.field(), let tag = reader.take(Self.tagSize),
            let data = reader.take(reader.remaining)
        else { throw SealError(.rejected, SealError.foreignEntry) }
        let answer = try withSession { (session) throws(SealError) in
            try payload(of: cipherCall(.decrypt, data: data, nonce: nonce, tag: tag, boundTo: owner), in: session)
        }
        return try field(.data, of: answer, sizes: data.count...data.count)
    }

    /// The certificate is the only credential, and its files are read for each connection.
    func forgetCredentials() {}

    // MARK: - Messages

    private func cipherCall(
        _ operation: KMIPOperation, data: [UInt8], nonce: [UInt8], tag: [UInt8]?, boundTo owner: SealOwner?
    ) -> KMIPClientCall {
        KMIPClientCall(
            operation,
            [
                .text(.uniqueIdentifier, key.name), Self.parameters, .bytes(.data, data),
                .bytes(.ivCounterNonce, nonce),
                owner.map { .bytes(.authenticatedEncryptionAdditionalData, $0.binding) },
                tag.map { .bytes(.authenticatedEncryptionTag, $0) },
            ])
    }

    /// A federation that seals its own nodes cannot start once they are all down. Its port tells its cluster id,
    /// whatever certificate it shows and whichever proxy stands before it, but only KMIP 2.0 has a field for that.
    /// Other servers are not asked in a version that they may lack. A node never refuses to unwrap for this reason.
    private func checkIsOtherFederation(in session: Session) throws(SealError) {
        let question = [TTLVItem.enumeration(KMIPQueryFunction.serverInformation)]
        switch try outcome(of: KMIPClientCall(.query, question), in: session) {
        case .failure(.generalFailure): throw failure(.generalFailure, of: .query)
        case .failure: return
        case .success(let server):
            guard (try? server.required(.vendorIdentification).text())?.hasPrefix("Claviger") == true else { return }
        }
        let server = try payload(of: KMIPClientCall(.query, in: .v20, question), in: session)
        guard let cluster = try? server.required(.serverInformation).required(.clusterInfo).text() else {
            throw lacks(.clusterInfo)
        }
        guard cluster == owner.cluster else { return }
        throw SealError(
            .refused,
            "\(place) has the cluster id of this node's own federation, which could then not start once all its nodes "
                + "are down; use a server that does not depend on this federation")
    }

    private func payload(of call: KMIPClientCall, in session: Session) throws(SealError) -> TTLVItem {
        switch try outcome(of: call, in: session) {
        case .success(let payload): return payload
        case .failure(let reason): throw failure(reason, of: call.operation)
        }
    }

    private func field(
        _ tag: TTLVTag, of answer: TTLVItem, sizes: ClosedRange<Int>, default absent: [UInt8]? = nil
    ) throws(SealError) -> [UInt8] {
        guard let bytes = try? answer.optional(tag)?.bytes() ?? absent, sizes.contains(bytes.count) else {
            throw lacks(tag)
        }
        return bytes
    }

    // MARK: - Errors

    private var place: String { "the KMIP server at \(kmip.endpoint)" }

    private func lacks(_ tag: TTLVTag) -> SealError {
        SealError(.unavailable, "\(place) has answered without a valid \(tag); it must support AES-GCM in KMIP 1.4")
    }

    private func failure(_ reason: KMIPResultReason?, of operation: KMIPOperation) -> SealError {
        let isDecrypt = operation == .decrypt
        func error(_ code: SealError.Code, _ advice: String) -> SealError {
            let name = reason?.name ?? "an unknown reason"
            var error = SealError(code, "\(place) answers \(operation.name) with \(name): \(advice)")
            // Servers differ in the reason that they give for a wrong tag.
            error.mayHideRejection = isDecrypt && code == .unavailable
            return error
        }
        switch reason {
        case .cryptographicFailure where isDecrypt: return error(.rejected, SealError.otherKeyOrOwner)
        case .cryptographicFailure: return error(.denied, "the key \(key.name) must be an AES key")
        case .itemNotFound:
            return error(
                .denied,
                "the key \(key.name) does not exist for this certificate; `key` must be its Unique Identifier, and not "
                    + "its Name")
        case .authenticationNotSuccessful: return error(.denied, "register the node's certificate there as a client")
        case .permissionDenied:
            return error(
                .denied,
                "the node needs the rights Encrypt and Decrypt on the key \(key.name), which must be active and have "
                    + "both in its usage mask")
        case .invalidMessage, .operationNotSupported, .featureNotSupported, .invalidField, .illegalOperation,
            .missingData:
            return error(.unavailable, "it must support AES-GCM in KMIP 1.4, and \(key.name) must be an AES key")
        case .generalFailure where isDecrypt:
            return error(.unavailable, "the node retries; some servers also answer so if \(SealError.otherKeyOrOwner)")
        default: return error(.unavailable, "see the server's log; the node retries")
        }
    }

    private func failure(_ error: any Error) -> SealError {
        var advice = ""
        if case KMIPClientError.connection(let cause) = error {
            switch cause {
            case .silent, .timedOut:
                return SealError(.unavailable, "\(place) has not answered within \(ServiceRequest.timeoutSeconds) s")
            case .authorityUnknown: advice = "; name its authority in caFile"
            case .closed: advice = "; check that it admits the node's certificate, and that it serves KMIP there"
            case .handshake: advice = "; it must admit the node's certificate, and offer TLS 1.3 or a cipher with GCM"
            default: break
            }
        }
        return SealError(.unavailable, "\(place) cannot be used: \(error)\(advice)")
    }
}

// MARK: - The connection

extension KMIPKeyService {
    private struct Session {
        let connection: KMIPClientConnection
        let deadline: NIODeadline
    }

    /// Blocks for at most 10 s. Each use has a new connection, so that a proof shows what a start would find.
    private func withSession(_ body: (Session) throws(SealError) -> TTLVItem) throws(SealError) -> TTLVItem {
        let deadline = NIODeadline.now() + .seconds(Int64(ServiceRequest.timeoutSeconds))
        let connection = try wait(
            for: KMIPClientConnection.open(
                to: kmip.endpoint, tls: tlsContext(), limits: Self.answerLimits, deadline: deadline,
                on: MultiThreadedEventLoopGroup.singleton.any()))
        defer { connection.close() }
        return try body(Session(connection: connection, deadline: deadline))
    }

    private func outcome(of call: KMIPClientCall, in session: Session) throws(SealError) -> KMIPClientCall.Outcome {
        try wait(for: session.connection.call(call, deadline: session.deadline))
    }

    private func wait<Value: Sendable>(for future: EventLoopFuture<Value>) throws(SealError) -> Value {
        do {
            return try future.wait()
        } catch {
            throw failure(error)
        }
    }

    private func tlsContext() throws(SealError) -> TLSContext {
        let own = CertificateFolder(owner.identity)
        let certificate = kmip.certificateFile ?? own.certificatePath
        let privateKey = kmip.keyFile ?? own.keyPath
        func read(_ path: String) throws -> PEMText {
            try RegularFile.check(path)
            return try PEMText(file: path)
        }
        let credentials = try SealError.catching {
            try TLSCredentials(
                authorities: key.authorities.map(read), identity: (read(certificate), read(privateKey)))
        }
        do {
            return try TLSContext(foreignClient: credentials, protocols: [])
        } catch {
            throw SealError(.unavailable, "\(certificate) and \(privateKey): \(error)")
        }
    }
}
