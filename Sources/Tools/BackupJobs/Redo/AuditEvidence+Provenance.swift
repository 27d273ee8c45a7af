import Administration
package import KeyModel

/// Tells the exports of other federations, whose redo would disable, destroy and revoke what this one never lost.
extension AuditEvidence {
    package var hasRecordsOfCopies: Bool { files.contains { $0.provenances.contains(where: \.isCopy) } }

    /// The files that count only if this federation replaces theirs. Throws if one is of a copy.
    @discardableResult
    package func filesOfStrangers(to ancestry: Ancestry) throws -> [String] {
        func paths(_ standing: Ancestry.Standing) -> [String] {
            files.filter { $0.provenances.map(ancestry.standing(of:)).contains(standing) }.map(\.path)
        }
        guard let path = paths(.copy).first else { return paths(.stranger) }
        throw CommandFailure(
            "\(path) has records of a copy that was restored with --as-copy, and this federation is not that copy: "
                + "omit the file, and pass the exports of this federation or of the one that it replaces")
    }
}
