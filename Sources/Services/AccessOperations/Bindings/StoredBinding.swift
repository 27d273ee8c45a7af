package import KeyModel
import ServiceCore

/// A binding of a KMIP caller, as a placement has it.
package struct StoredBinding: Sendable {
    package let value: KMIPBinding
    let resource: Resource

    init(_ stored: StoredResource<KMIPBinding>) {
        value = stored.value
        resource = stored.resource
    }

    /// The bindings in force among the resources of a placement.
    package static func all(among resources: [Resource]) throws(KMSError) -> [StoredBinding] {
        var names: [String: String] = [:]
        for resource in resources where resource.id.kind == .kmipCaller {
            names[resource.id.name] = try StoredResource<CallerRow>(resource).value.binding
        }
        var bindings: [StoredBinding] = []
        for resource in resources where resource.id.kind == .kmipBinding {
            let binding = StoredBinding(try StoredResource(resource))
            if names[binding.value.subject] == binding.name { bindings.append(binding) }
        }
        return bindings
    }

    package var name: String { resource.id.name }
    /// Milliseconds since 1970. A generation is the date of its put in microseconds.
    package var createdAt: Int64 { Int64(resource.generation / 1000) }
}

extension KMIPBinding: ResourceModel {
    package static let kindName = "kmip-binding"
}

/// Leads from a key or a SPIFFE id to its binding, and keeps two bindings from having one subject.
///
/// A binding counts only while this row names it. After a restore, a redo repeats the deletion of this row for a
/// binding that was replaced, but it cannot repeat the put of the binding.
struct CallerRow: ResourceModel {
    static let kindName = "kmip-caller"
    private static let format: UInt8 = 1

    let binding: String

    init(binding: String) { self.binding = binding }

    init?(body: [UInt8]) {
        guard body.first == Self.format else { return nil }
        binding = String(decoding: body.dropFirst(), as: UTF8.self)
    }

    var body: [UInt8] { [Self.format] + binding.utf8 }
}
