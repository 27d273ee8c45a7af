import FederationHarness
import LocalDeployment

extension WrapScan {
    /// Takes wraps from all files of the federation, and epoch keys from those of the nodes named.
    init(_ federation: TestFederation, keysOf nodes: [String] = TestFederation.allNodes) throws {
        try self.init(wrapsUnder: [federation.federation.layout.root])
        for files in nodes.map(federation.files) {
            try addEpochKeys(under: files.path, passphrasePath: files.passphrasePath)
        }
    }

    /// The wraps of a version of tenant `eu/acme` to which some epoch key leads.
    func opening(version: UInt32, of keyID: [UInt8]) throws -> [[UInt8]] {
        try opening(version: version, of: keyID, placement: "eu", tenant: "acme")
    }
}
