import FederationHarness
import Files
import Foundation
import TestSupport
import Testing

/// The list of releases agrees with what is kept of them.
struct ReleaseTests {
    @Test("Each release has a stored federation, and `make released` and pytest know it", arguments: Release.all)
    func isKept(release: Release) throws {
        #expect(TextFile.exists(release.federationPath))
        for list in ["tools/released", "Tests/EndToEnd/releases.py"] {
            #expect(try TextFile.read("\(SourceTree.root)/\(list)", limit: 1 << 16).contains(release.commit), "\(list)")
        }
    }

    /// A checkout without the published archives has nothing to compare, and nothing that its user could install.
    @Test("A stored federation is the published one, byte for byte", arguments: Release.all)
    func isUnchanged(release: Release) throws {
        guard TextFile.exists(release.sharedFederationPath) else { return }
        let isSame = FileManager.default.contentsEqual(
            atPath: release.federationPath, andPath: release.sharedFederationPath)
        #expect(isSame, "\(release.federationPath) differs from \(release.sharedFederationPath)")
    }
}
