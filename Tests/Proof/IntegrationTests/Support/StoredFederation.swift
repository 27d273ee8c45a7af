import Bytes
import ClientAPI
import Files
import Foundation
import KubernetesKMS
import TestSupport
import Topology

/// The files that the federation of 0.1 left behind, and what must come out of them.
struct StoredFederation {
    /// A file that the released command encrypted.
    struct Sealed {
        let file: String
        let context: [String: String]
        /// Nil: its key is disabled.
        let plaintext: String?
    }

    /// What the released plugin answered, for one of its keys.
    struct Seed: Decodable {
        let ciphertext: String
        let keyID: String
        let annotations: [String: String]
        let plaintext: String

        enum CodingKeys: String, CodingKey {
            case ciphertext, annotations, plaintext
            case keyID = "key_id"
        }
    }

    static let disabledKey = "eu/acme/key-9"
    static let pluginKey = "eu/acme/k8s-prod"

    let path: String

    // MARK: Ciphertexts

    func sealed() throws -> [Sealed] {
        let files = try FileManager.default.contentsOfDirectory(atPath: "\(path)/ct").sorted()
        return files.filter { $0.hasSuffix(".clv") }.map { file in
            let name = file.dropLast(".clv".count)
            switch name {
            case "orders-v1": return Sealed(file: file, context: ["shop": "berlin"], plaintext: "order 7\n")
            case "orders-v2": return Sealed(file: file, context: ["shop": "berlin", "b": "2"], plaintext: "order 8\n")
            case "eu-key-9": return Sealed(file: file, context: [:], plaintext: nil)
            default:
                let number = name.split(separator: "-").last ?? ""
                return Sealed(file: file, context: [:], plaintext: "plain text \(number)\n")
            }
        }
    }

    func bytes(of sealed: Sealed) throws -> [UInt8] {
        [UInt8](try Data(contentsOf: URL(fileURLWithPath: "\(path)/ct/\(sealed.file)")))
    }

    /// What the released plugin answered to the API server.
    func seeds() throws -> [(answer: V2_EncryptResponse, plaintext: [UInt8])] {
        let files = try FileManager.default.contentsOfDirectory(atPath: "\(path)/ct").sorted()
        return try files.filter { $0.hasSuffix(".json") }.map { file in
            let data = try Data(contentsOf: URL(fileURLWithPath: "\(path)/ct/\(file)"))
            let seed = try JSONDecoder().decode(Seed.self, from: data)
            var answer = V2_EncryptResponse()
            answer.ciphertext = Data(try Self.bytes(seed.ciphertext))
            answer.keyID = seed.keyID
            answer.annotations = try seed.annotations.mapValues { Data(try Self.bytes($0)) }
            return (answer, try Self.bytes(seed.plaintext))
        }
    }

    private static func bytes(_ digits: String) throws -> [UInt8] {
        guard let bytes = Hexadecimal.decode(digits) else { throw TestFailure("no hexadecimal digits: \(digits)") }
        return bytes
    }

    // MARK: Keys and policies

    /// What the released `claviger key list PLACEMENT --output json` printed.
    func keys(of placement: String) throws -> [ListedKey] {
        let data = try Data(contentsOf: URL(fileURLWithPath: "\(path)/keys-\(placement).json"))
        return try JSONDecoder().decode([ListedKey].self, from: data)
    }

    /// The policy as it was written.
    func policy() throws -> String { try TextFile.read("\(path)/tour.yaml", limit: 1 << 16) }
}

/// A key as `claviger key list --output json` prints it. A time that is absent is `-`, null or left out.
struct ListedKey: Decodable, Equatable {
    struct Version: Decodable, Equatable {
        let version: UInt32
        let state: String
        let created: String
        let activated: String?
        let destroyAfter: String?

        static func == (one: Self, other: Self) -> Bool {
            let times = { (version: Self) in [version.activated, version.destroyAfter].map { $0 == "-" ? nil : $0 } }
            return (one.version, one.state, one.created) == (other.version, other.state, other.created)
                && times(one) == times(other)
        }
    }

    let name: String
    let id: String
    let algorithm: String
    let created: String
    let generation: UInt64
    let enabled: Bool
    let state: String
    let primaryVersion: UInt32
    let tags: [String: String]
    let versions: [Version]
}
