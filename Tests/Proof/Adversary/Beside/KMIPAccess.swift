import Addressing
import ClientAPI
import FederationHarness
import Identity
import KMIPClient
import LocalDeployment
import NIOCore
import NIOPosix
import TTLV
import TestSupport
import Topology
import Transport

/// The bindings for the attacked node's KMIP port, and the calls of a healthy client, who is the operator.
struct KMIPAccess: Sendable {
    /// The payload of a Create of an AES key that encrypts and decrypts.
    static let creation: [TTLVItem?] = [
        .enumeration(KMIPObjectType.symmetricKey),
        .structure(
            .templateAttribute,
            [
                attribute("Cryptographic Algorithm", .enumeration(KMIPAlgorithm.aes.rawValue)),
                attribute("Cryptographic Length", .integer(256)), attribute("Cryptographic Usage Mask", .integer(12)),
            ]),
    ]
    static let parameters = TTLVItem.structure(
        .cryptographicParameters, [.enumeration(KMIPBlockCipherMode.cbc), .enumeration(KMIPPadding.pkcs5)])

    private struct Port: Sendable {
        let address: HostPort
        let tls: TLSContext

        func connect() async throws -> KMIPClientConnection {
            try await KMIPClientConnection.open(
                to: address, tls: tls, limits: TTLVLimits(), deadline: .now() + .seconds(30),
                on: MultiThreadedEventLoopGroup.singleton.any()
            ).get()
        }
    }

    let volleys: KMIPVolleys
    private let port: Port
    /// It lasts for the whole attack, so no flood may push it out.
    private let lasting: KMIPClientConnection

    /// Returns when the node serves the client.
    init(_ setup: HostileSetup, by admin: FailoverClient) async throws {
        let placement = setup.plugin.placement
        try await Self.bind(in: setup, by: admin)
        let port = Port(
            address: try setup.federation.kmipAddress(of: setup.target, for: placement),
            tls: try TLSContext(client: setup.operatorCredentials(), protocols: []))
        let (connection, key) = try await retrying("the KMIP port does not serve") {
            let connection = try await port.connect()
            do {
                let key = try await Self.call(.create, Self.creation, on: connection).required(.uniqueIdentifier).text()
                try await Self.call(.activate, [.text(.uniqueIdentifier, key)], on: connection)
                return (connection, key)
            } catch {
                connection.close()
                throw error
            }
        }
        self.port = port
        lasting = connection
        volleys = KMIPVolleys(key: key)
    }

    /// Every so many calls one comes over a new connection.
    func callers(newcomer: Int) -> Callers {
        Callers("encrypt and decrypt by KMIP", perSecond: 20) { number in
            guard number % newcomer == 0 else { return try await crypt(number, on: lasting) }
            let fresh = try await port.connect()
            defer { fresh.close() }
            try await crypt(number, on: fresh)
        }
    }

    func close() async { try? await lasting.close().get() }

    private static func bind(in setup: HostileSetup, by admin: FailoverClient) async throws {
        var request = Claviger_V1_BindKmipCallerRequest()
        request.placement = setup.plugin.placement
        request.tenant = setup.tenant
        for name in ["kms-\(request.placement)", "admin"] {
            request.name = name
            request.principal = try setup.federation.layout.identity(named: name).summary().identity?.uri ?? ""
            _ = try await retrying("the binding is not taken") { [request] in try await admin.bindKMIPCaller(request) }
        }
        let statement = "{id: kmip, effect: allow, principals: ['\(request.principal)'], actions: [use, manage]}"
        _ = try await admin.putPolicy(
            placement: request.placement, name: "kmip", document: "statements: [\(statement)]")
    }

    private func crypt(_ number: Int, on connection: KMIPClientConnection) async throws {
        let plaintext = Array("message \(number)".utf8)
        let start: [TTLVItem?] = [.text(.uniqueIdentifier, volleys.key), Self.parameters]
        let sealed = try await Self.call(.encrypt, start + [.bytes(.data, plaintext)], on: connection)
        let fields = [try sealed.required(.data), try sealed.required(.ivCounterNonce)]
        let opened = try await Self.call(.decrypt, start + fields, on: connection)
        guard try opened.required(.data).bytes() == plaintext else { throw TestFailure("another plaintext came back") }
    }

    @discardableResult
    private static func call(_ operation: KMIPOperation, _ payload: [TTLVItem?], on connection: KMIPClientConnection)
        async throws -> TTLVItem
    {
        switch try await connection.call(KMIPClientCall(operation, payload), deadline: .now() + .seconds(30)).get() {
        case .success(let answer): return answer
        case .failure(let reason): throw TestFailure("\(operation) failed: \(reason.map { "\($0)" } ?? "no reason")")
        }
    }

    private static func attribute(_ name: String, _ value: TTLVValue) -> TTLVItem {
        .structure(.attribute, [.text(.attributeName, name), TTLVItem(.attributeValue, value)])
    }
}
