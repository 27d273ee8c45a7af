import Administration
import Files
package import ObjectStorage

extension ObjectLocation {
    /// Nil unless the location is a directory of this machine that is not there, which lists as an empty one.
    package var absence: String? {
        guard let localPath, !TextFile.exists(localPath) else { return nil }
        return "the directory \(localPath) does not exist; check the path"
    }

    /// The failure of a command that has not found `wanted` here.
    func lacks(_ wanted: String) -> CommandFailure {
        CommandFailure("\(self): there is no \(wanted)" + (absence.map { ": \($0)" } ?? ""))
    }

    /// Whether neither location is the other, or lies below it.
    package func isApart(from other: ObjectLocation) -> Bool { !contains(other) && !other.contains(self) }
}
