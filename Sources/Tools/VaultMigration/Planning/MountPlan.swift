import ClientAPI
import KeyModel

/// A mount of the source that the operator has selected, as `SOURCE` or `SOURCE=TARGET`.
package struct MountSelection: Sendable {
    let source: String
    /// The path in Claviger.
    let target: String

    package init(parsing text: String) throws(MigrationFailure) {
        let paths = text.split(separator: "=", omittingEmptySubsequences: false).map {
            $0.split(separator: "/").joined(separator: "/")
        }
        guard (1...2).contains(paths.count), !paths.contains("") else {
            throw MigrationFailure("a mount is selected as SOURCE, or as SOURCE=TARGET")
        }
        source = paths[0]
        target = paths[paths.count - 1]
    }

    /// Refuses two selections with one target, because a dry run could not tell which of their names collide.
    package static func all(parsing texts: [String]) throws(MigrationFailure) -> [MountSelection] {
        var selections: [MountSelection] = []
        for text in texts {
            let selection = try MountSelection(parsing: text)
            guard !selections.contains(where: { $0.target == selection.target }) else {
                throw MigrationFailure(
                    "\(selection.target)/ is the target of two mounts; to merge them, move one in each run")
            }
            selections.append(selection)
        }
        return selections
    }
}

/// Where the contents of one mount go. Making it performs no I/O.
struct MountPlan: Sendable {
    let source: SourceMount
    let target: String
    /// Whether Claviger lacks the mount.
    let isNew: Bool
    /// Claviger's name of the engine.
    let engine: String

    /// As much of the source's description as Claviger certainly accepts.
    var description: String { String(String.UnicodeScalarView(source.description.unicodeScalars.prefix(256))) }

    /// Throws the reason why the whole mount stays behind.
    init(_ source: SourceMount, to target: String, among present: [Claviger_V1_Mount]) throws(Problem) {
        let engine: String
        switch source.engine {
        case .transit: engine = "transit"
        case .plainSecrets, .versionedSecrets: engine = "kv"
        case .builtIn, .other: throw Problem(.otherEngine, "Claviger lacks the engine \(source.type)")
        }
        guard SourcePath.isPlain(source.path) else { throw Problem(.beyondLimits, "no URL can name this mount") }
        do { _ = try MountPath(parsing: target) } catch { throw Problem(.mountConflict, error.message) }
        let overlapping = present.first { "\($0.path)/".hasPrefix("\(target)/") || target.hasPrefix("\($0.path)/") }
        if let overlapping, overlapping.path != target || overlapping.engine != engine {
            throw Problem(.mountConflict, "Claviger has a mount of \(overlapping.engine) at \(overlapping.path)/")
        }
        self.source = source
        self.target = target
        self.engine = engine
        isNew = overlapping == nil
    }
}
