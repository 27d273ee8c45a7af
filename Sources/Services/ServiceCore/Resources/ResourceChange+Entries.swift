package import KeyModel
package import KeyReplication

extension ResourceChange {
    /// Distributes changes and the parts that they publish over log entries. Each of `uploads` needs an entry of its
    /// own before `last`. Throws if the placement would refuse the changes whatever its rows are.
    package static func entries(
        of changes: [ResourceChange], after parts: [ResourcePart], for view: KeyView
    ) throws(KMSError) -> (uploads: [ResourceChange], last: [ResourceChange]) {
        do throws(Refusal) {
            try validate(changes, kinds: view.resourceCatalog, atLevel: view.featureLevel)
        } catch {
            throw KMSError(error)
        }
        let uploads = parts.map { ResourceChange.putPart($0) }
        let all = uploads + changes
        let size = all.reduce(0) { $0 + $1.size }
        let fitsOneEntry = all.count <= ResourceLimits.changesInEntry && size <= ResourceLimits.entryBytes
        return fitsOneEntry ? ([], all) : (uploads, changes)
    }
}
