import StrictJSON
import YAMLGuard

/// One difference between two forms of an object. It has no values, because those may be secret.
struct FieldChange: CustomStringConvertible {
    enum Kind: String {
        case remove, change, add
    }

    /// The API server's own notes, which any write may renew.
    private static let bookkeeping = [["metadata", "resourceVersion"], ["metadata", "managedFields"]]
    private static let namedChanges = 3

    let kind: Kind
    let path: [String]

    var description: String { "\(kind.rawValue) \(Excerpt.of(path.joined(separator: "."), atMost: 120))" }

    /// The API server counts the generation up because of other changes.
    var isOfGeneration: Bool { path == ["metadata", "generation"] }

    /// All differences but those in the bookkeeping. The order of an object's members is none.
    static func all(from before: JSON, to after: JSON, at path: [String] = []) -> [FieldChange] {
        switch (before, after) {
        case (.object(let old), .object(let new)):
            let oldNames = Set(old.map { Array($0.key.utf8) })
            let newValues = Dictionary(new.map { (Array($0.key.utf8), $0.value) }) { first, _ in first }
            let ofOld = old.filter { !bookkeeping.contains(path + [$0.key]) }.flatMap { name, value in
                newValues[Array(name.utf8)].map { all(from: value, to: $0, at: path + [name]) }
                    ?? [FieldChange(kind: .remove, path: path + [name])]
            }
            let added = new.filter { !oldNames.contains(Array($0.key.utf8)) }.map { path + [$0.key] }
            return ofOld + added.filter { !bookkeeping.contains($0) }.map { FieldChange(kind: .add, path: $0) }
        case (.array(let old), .array(let new)) where old.count == new.count:
            return old.indices.flatMap { all(from: old[$0], to: new[$0], at: path + [String($0)]) }
        default:
            return before.bytes == after.bytes ? [] : [FieldChange(kind: .change, path: path)]
        }
    }

    /// Completes "a write would".
    static func summary(of changes: [FieldChange]) -> String {
        let causes = changes.count == 1 ? changes : changes.filter { !$0.isOfGeneration }
        let rest = causes.count > namedChanges ? " and \(causes.count - namedChanges) more" : ""
        return causes.prefix(namedChanges).map(\.description).joined(separator: ", ") + rest
    }
}
