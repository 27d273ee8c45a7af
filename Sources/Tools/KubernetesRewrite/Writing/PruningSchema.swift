import KubernetesAPI
package import StrictJSON

/// The part of a custom resource's schema that decides which fields the API server drops.
package struct PruningSchema {
    private static let preserving = "x-kubernetes-preserve-unknown-fields"
    private static let anything = PruningSchema(JSON([preserving: .bool(true), "nullable": .bool(true)]))
    /// A resource keeps these fields, whatever its schema says.
    private static let implicitFields: Set = ["apiVersion", "kind", "metadata"]

    private let node: JSON
    private let isResource: Bool
    private let keepsUnknownFields: Bool

    /// - Parameter root: a version's `openAPIV3Schema`.
    package init(root: JSON?) { self.init(root ?? .object([]), isRoot: true) }

    private init(_ node: JSON, isRoot: Bool = false, inPreservingArray: Bool = false) {
        self.node = node
        isResource = isRoot || node.isSet("x-kubernetes-embedded-resource")
        keepsUnknownFields = inPreservingArray || node.isSet(Self.preserving)
    }

    /// Whether this schema drops nothing from any value that the other one has left. In doubt it is false.
    package func keepsAll(of other: PruningSchema) -> Bool {
        guard node.isSet("nullable") || !other.node.isSet("nullable"), isResource == other.isResource else {
            return false
        }
        if keepsUnknownFields, ["properties", "additionalProperties", "items"].allSatisfy({ node[$0] == nil }) {
            return true
        }
        let names = (fieldNames + other.fieldNames).filter { !isResource || !Self.implicitFields.contains($0) }
        // Kubernetes compares names by their bytes, whereas strings are equal in every normal form of Unicode.
        let distinct = Set(names.map { Array($0.utf8) }).map { String(decoding: $0, as: UTF8.self) }
        let parts = distinct.map { (field($0), other.field($0)) } + [(unnamed, other.unnamed), (items, other.items)]
        return parts.allSatisfy { own, theirs in
            guard let theirs else { return true }
            return own?.keepsAll(of: theirs) ?? false
        }
    }

    private var fieldNames: [String] {
        if case .object(let members) = node["properties"] { members.map(\.key) } else { [] }
    }

    /// Nil if the field is dropped.
    private func field(_ name: String) -> PruningSchema? {
        node["properties"]?[name].map { PruningSchema($0) } ?? unnamed
    }

    /// The schema of the fields that `properties` does not name.
    private var unnamed: PruningSchema? {
        node["additionalProperties"].map { PruningSchema($0) } ?? (keepsUnknownFields ? Self.anything : nil)
    }

    private var items: PruningSchema? {
        node["items"].map { PruningSchema($0, inPreservingArray: keepsUnknownFields) }
            ?? (keepsUnknownFields ? Self.anything : nil)
    }
}
