import Bytes
import FoundationEssentials
package import HTTPClient
import NIOHTTP1
package import StrictJSON
import YAMLGuard

/// One request to an API server.
package struct APIRequest {
    /// Begins with a slash, and may have a query.
    let target: String
    let accept: String
    private(set) var method: HTTPMethod
    private(set) var body: JSON?

    /// A read, or a merge patch.
    package init(target: String, accept: String = "application/json", patch: JSON? = nil) {
        self.target = target
        self.accept = accept
        method = patch == nil ? .GET : .PATCH
        body = patch
    }

    /// Creates an object in the collection at `target`.
    package static func creation(of object: JSON, at target: String) -> APIRequest {
        var request = APIRequest(target: target)
        request.method = .POST
        request.body = object
        return request
    }

    /// Deletes the object at `target` with these DeleteOptions.
    package static func deletion(of target: String, options: JSON) -> APIRequest {
        var request = APIRequest(target: target)
        request.method = .DELETE
        request.body = options
        return request
    }

    /// Asks for the metadata alone, so that the data of Secrets stays in the API server.
    package static func metadata(of target: String, isList: Bool = false, patch: JSON? = nil) -> APIRequest {
        let kind = isList ? "PartialObjectMetadataList" : "PartialObjectMetadata"
        return APIRequest(target: target, accept: "application/json;as=\(kind);g=meta.k8s.io;v=v1", patch: patch)
    }

    /// Makes any text one segment of a path, or one value of a query.
    package static func escaped(_ text: String) -> String {
        let unreserved = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~".utf8
        return text.utf8.map { unreserved.contains($0) ? String(Unicode.Scalar($0)) : "%" + Hexadecimal.encode([$0]) }
            .joined()
    }
}

/// What an API server says when it refuses a request.
package struct APIStatus: Decodable {
    /// The object that the refusal is about.
    package struct Details: Decodable { package let name: String? }
    /// Where a list that has expired can go on.
    package struct Metadata: Decodable { package let `continue`: String? }

    package let message: String?
    package let details: Details?
    package let metadata: Metadata?
}

extension HTTPAnswer {
    package var code: UInt { head.status.code }

    package var status: APIStatus? { try? JSONDecoder().decode(APIStatus.self, from: Data(body)) }

    /// The code with the beginning of the server's own words, on one line.
    package var refusal: String {
        guard let message = status?.message else { return "status \(code)" }
        return "status \(code): \(Excerpt.of(message, atMost: 400))"
    }

    /// All fields of a success, with every digit of its numbers.
    package func fields(as subject: String) throws(KubernetesFailure) -> JSON {
        guard code == 200 else { throw KubernetesFailure("\(subject) cannot be read: \(refusal)") }
        do {
            // Schemas and managed fields are much deeper than Claviger's own messages.
            return try JSON(parsing: body, maximumDepth: 512)
        } catch {
            throw KubernetesFailure("\(subject) cannot be read: \(error)")
        }
    }

    /// Decodes the known fields of a success.
    package func decoded<Content: Decodable>(as subject: String) throws(KubernetesFailure) -> Content {
        guard code == 200 else { throw KubernetesFailure("\(subject) cannot be read: \(refusal)") }
        guard let content = try? JSONDecoder().decode(Content.self, from: Data(body)) else {
            throw KubernetesFailure("\(subject) cannot be read: the answer is not that of a Kubernetes API server")
        }
        return content
    }
}

extension JSON {
    /// The items of an array, and none for any other value.
    package var elements: [JSON] {
        if case .array(let items) = self { items } else { [] }
    }

    /// Whether the member is `true`.
    package func isSet(_ name: String) -> Bool {
        if case .bool(true) = self[name] { true } else { false }
    }

    /// The strings in the member, which is an array.
    package func texts(_ name: String) -> [String] { self[name]?.elements.compactMap(\.text) ?? [] }
}
