import HTTPFormats
import KeyModel
import ServiceCore
import StrictJSON

/// The `Limit` and `Marker` of a list. A marker names the last item, so pages stay right while items come and go.
struct Paging {
    let limit: Int
    /// Where the previous page has ended.
    let after: String?
    private let marker: OpaqueToken

    init(_ input: Parameters, standard: Int, maximum: Int, in call: AWSCall) throws {
        limit = try input.integer("Limit", in: 1...maximum) ?? standard
        marker = OpaqueToken(purpose: "\(call.request.operation.name) \(call.scope)", clusterID: call.core.clusterID)
        guard let text = try input.text("Marker", length: 1...1024) else {
            after = nil
            return
        }
        guard let content = try marker.decode(text) else {
            throw AWSError(.invalidMarker, "The marker is not a NextMarker of this list. Start again without one.")
        }
        after = String(decoding: content, as: UTF8.self)
    }

    /// The answer for a page that a service has cut.
    func page(_ name: String, items: [JSON], next: String?) throws -> JSON {
        JSON([
            name: .array(items), "Truncated": .bool(next != nil),
            "NextMarker": try next.map { .string(try marker.encode(Array($0.utf8))) },
        ])
    }

    /// Cuts a page from a list. `next` is the position after which items follow that are not in `all`.
    func page(_ name: String, of all: [(position: String, item: JSON)], next: String? = nil) throws -> JSON {
        let rest = all.filter { $0.position > after ?? "" }.sorted { $0.position < $1.position }
        return try page(
            name, items: rest.prefix(limit).map(\.item), next: rest.count > limit ? rest[limit - 1].position : next)
    }
}
