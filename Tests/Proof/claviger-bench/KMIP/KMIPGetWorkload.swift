import KMIPClient
import NIOCore
import TTLV
import TestSupport

/// Get of AES keys in turn. Claviger and PyKMIP get the same requests, apart from the keys' ids.
struct KMIPGetWorkload: Workload {
    private static let keySize = 32
    private static let template = TTLVItem.structure(
        .templateAttribute,
        [
            attribute(.enumeration(KMIPAlgorithm.aes)), attribute(.integer(.cryptographicLength, Int32(8 * keySize))),
            attribute(.integer(.cryptographicUsageMask, KMIPUsageMask([.encrypt, .decrypt]).rawValue)),
        ])
    private static let anyGet = KMIPClientCall(.get, [])

    let name = "get"
    let method = ""
    let itemsPerCall = 1
    private var requests: [ByteBuffer] = []
    /// What the first Get of each id has given.
    private var materials: [String: [UInt8]] = [:]

    /// Creates and activates so many keys, and fetches each once.
    init(at target: KMIPTarget, keys count: Int) async throws {
        let connection = try await retrying("the KMIP port does not serve") { try await target.connect() }
        let create = KMIPClientCall(.create, [.enumeration(KMIPObjectType.symmetricKey), Self.template])
        for _ in 0..<count {
            let id = try await connection.payload(of: create).required(.uniqueIdentifier)
            _ = try await connection.payload(of: KMIPClientCall(.activate, [id]))
            let get = KMIPClientCall(.get, [id])
            let material = try Self.material(in: await connection.payload(of: get))
            guard material.count == Self.keySize else { throw BenchFailure("Get has given no key of 256 bits") }
            materials[try id.text()] = material
            requests.append(ByteBuffer(bytes: get.message.encoded))
        }
        await connection.close()
    }

    /// The high bits of a number tell the connection, and each connection begins at another key.
    func message(_ number: UInt64) -> ByteBuffer {
        requests[Int((number &+ (number >> 40) &* 17) % UInt64(requests.count))]
    }

    /// A refusal is a well-formed answer too, and a fast one, so each answer must have the bytes of its key.
    func isGood(_ reply: ByteBuffer) -> Bool {
        guard let response = try? reply.withUnsafeReadableBytes({ try TTLVItem(parsing: $0) }),
            case .success(let payload) = try? Self.anyGet.outcome(of: response),
            let id = try? payload.required(.uniqueIdentifier).text(), let material = try? Self.material(in: payload)
        else { return false }
        return material == materials[id]
    }

    private static func material(in payload: TTLVItem) throws -> [UInt8] {
        try payload.required(.symmetricKey).required(.keyBlock).required(.keyValue).required(.keyMaterial).bytes()
    }

    private static func attribute(_ item: TTLVItem) -> TTLVItem {
        .structure(.attribute, [.text(.attributeName, "\(item.tag)"), TTLVItem(.attributeValue, item.value)])
    }
}
