import Administration
import Authority
import Compliance
import Files
package import Identity
import ProgramSupport
import Topology

/// Adds and removes the authorities that an identity trusts, or that an authority distributes.
package struct TrustChange {
    /// Whose list is changed.
    package enum Holder {
        /// The directory of an authority.
        case authority(String)
        case identity(IdentityDirectory)
    }

    private let addedFiles: [String]
    private let added: TrustBundle
    private let removed: TrustBundle

    /// Reads the files, and throws if one has a certificate that is no authority's.
    package init(adding addedFiles: [String], removing removedFiles: [String]) throws {
        self.addedFiles = addedFiles
        added = try Self.authorities(in: addedFiles)
        removed = try Self.authorities(in: removedFiles)
    }

    /// Returns the list after the change, and warns of what a removal does not do.
    package func apply(to holder: Holder) throws -> TrustBundle {
        if !addedFiles.isEmpty { try refuseForeignAuthorities(at: holder) }
        var absent: [String] = []
        let bundle = try changeTrust(of: holder) { present in
            absent = removed.anchors.filter { !present.contains(key: $0.key) }.map { "\($0)" }
            return present.adding(added).filter { !removed.contains(key: $0.key) }
        }
        for name in absent {
            Console.complain("warning: the authority \(name) was not trusted, so nothing is removed for it")
        }
        if absent.count < removed.anchors.count { [RemainderRow].after(.authority).warn() }
        return bundle
    }

    private func changeTrust(of holder: Holder, _ change: (TrustBundle) -> TrustBundle) throws -> TrustBundle {
        switch holder {
        case .authority(let directory): try CertificateAuthority.changeTrust(in: directory, change)
        case .identity(let identity): try identity.changeTrust(change)
        }
    }

    private func refuseForeignAuthorities(at holder: Holder) throws {
        let path =
            switch holder {
            case .authority(let directory): "\(directory)/ca.pem"
            case .identity(let identity): identity.certificatePath
            }
        // An authority that names no trust domain issues nothing through this program.
        guard let domain = try CertificateSummary(CertificateFile.read(path)[0]).identity?.trustDomain else { return }
        let present =
            switch holder {
            case .authority(let directory): try CertificateAuthority.bundle(in: directory)
            case .identity(let identity): try TrustBundle(path: identity.authorityPath)
            }
        for file in addedFiles { try TrustBundle(path: file).checkMayJoin(present, of: domain, source: file) }
    }

    private static func authorities(in files: [String]) throws -> TrustBundle {
        try files.reduce(TrustBundle([])) { all, file in
            let found = try TrustBundle(path: file)
            guard found.certificates.allSatisfy({ CertificateSummary($0).isAuthority }) else {
                throw LocatedError(file, "contains a certificate that is not a CA certificate")
            }
            return all.adding(found)
        }
    }
}
