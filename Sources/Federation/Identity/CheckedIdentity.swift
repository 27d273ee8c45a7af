package import Files
package import Topology

/// The files of an identity that fit together, and are valid for one name.
package struct CheckedIdentity: Sendable {
    package let material: IdentityMaterial
    package let summary: CertificateSummary

    /// Reads the identity. The first files and each replacement must pass `IdentityMaterial.check`.
    package static func follow(
        _ directory: IdentityDirectory, expecting expected: SPIFFEID, report: @escaping FileNews.Report
    ) throws(LocatedError) -> FollowedFiles<CheckedIdentity> {
        try FollowedFiles(
            "identity", at: { directory.filePaths }, report: report,
            load: { () throws(LocatedError) in
                let material = try IdentityMaterial(reading: directory)
                return CheckedIdentity(material: material, summary: try material.check(expecting: expected))
            })
    }
}
