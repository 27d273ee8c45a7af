import Bytes
import FoundationEssentials
import HTTPClient
import NIOHTTP1
import StrictJSON
import YAMLGuard

/// One request to an API server. The only one that writes is a patch without changes.
struct APIRequest {
    /// Begins with a slash, and may have a query.
    let target: String
    var accept = "application/json"
    /// The body of a merge patch. Nil for a read.
    var patch: JSON?

    /// Asks for the metadata alone, so that the data of Secrets stays in the API server.
    static func metadata(of target: String, isList: Bool = false, patch: JSON? = nil) -> APIRequest {
        let kind = isList ? "PartialObjectMetadataList" : "PartialObjectMetadata"
        return APIRequest(target: target, accept: "application/json;as=\(kind);g=meta.k8s.io;v=v1", patch: patch)
    }

    /// Makes any text one segment of a path, or one value of a query.
    static func escaped(_ text: String) -> String {
        let unreserved = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~".utf8
        return text.utf8.map { unreserved.contains($0) ? String(Unicode.Scalar($0)) : "%" + Hexadecimal.encode([$0]) }
            .joined()
    }
}

/// What an API server says when it refuses a request.
struct APIStatus: Decodable {
    struct Details: Decodable { let name: String? }
    struct Metadata: Decodable { let `continue`: String? }

    let message: String?
    let details: Details?
    let metadata: Metadata?
}

extension HTTPAnswer {
    var code: UInt { head.status.code }

    var status: APIStatus? { try? JSONDecoder().decode(APIStatus.self, from: Data(body)) }

    /// The code with the beginning of the server's own words, on one line.
    var refusal: String {
        guard let message = status?.message else { return "status \(code)" }
        return "status \(code): \(Excerpt.of(message, atMost: 400))"
    }

    /// All fields of a success, with every digit of its numbers.
    func fields(as subject: String) throws(RewriteFailure) -> JSON {
        guard code == 200 else { throw RewriteFailure("\(subject) cannot be read: \(refusal)") }
        do {
            // Schemas and managed fields are much deeper than Claviger's own messages.
            return try JSON(parsing: body, maximumDepth: 512)
        } catch {
            throw RewriteFailure("\(subject) cannot be read: \(error)")
        }
    }

    /// Decodes the known fields of a success.
    func decoded<Content: Decodable>(as subject: String) throws(RewriteFailure) -> Content {
        guard code == 200 else { throw RewriteFailure("\(subject) cannot be read: \(refusal)") }
        guard let content = try? JSONDecoder().decode(Content.self, from: Data(body)) else {
            throw RewriteFailure("\(subject) cannot be read: the answer is not that of a Kubernetes API server")
        }
        return content
    }
}

extension JSON {
    /// The items of an array, and none for any other value.
    var elements: [JSON] {
        if case .array(let items) = self { items } else { [] }
    }

    /// Whether the member is `true`.
    func isSet(_ name: String) -> Bool {
        if case .bool(true) = self[name] { true } else { false }
    }

    /// The strings in the member, which is an array.
    func texts(_ name: String) -> [String] { self[name]?.elements.compactMap(\.text) ?? [] }
}
