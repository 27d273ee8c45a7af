import Chaos
import Files
import KeyCrypto
import TestSupport
import Testing
import Verification

@Suite("What a former holder has left")
struct PlacementMaterialTests {
    @Test func rowsAndSealedKeysAreFoundButNoAuditRecord() throws {
        let folder = try TemporaryFolder()
        let (data, cluster) = ("\(folder.path)/data", [UInt8](repeating: 7, count: 16))
        for part in ["store", "audit", "secrets"] { try PrivateFile.makeDirectory("\(data)/\(part)") }
        for file in ["store/1.log", "audit/1.db"] { try PrivateFile.write("eu/acme/orders", to: "\(data)/\(file)") }
        let words = "a passphrase that is long enough"
        try PrivateFile.write(words, to: "\(folder.path)/passphrase")
        var passphrase = Array(words.utf8)
        let seal = try PassphraseSeal(passphrase: SecretBytes(wiping: &passphrase))
        let epochs = try EpochStore(directory: "\(data)/secrets", cluster: cluster, replica: 9, seal: seal)
        for placement in ["eu", "us"] {
            _ = try epochs.put(KeyHierarchy(cluster: cluster).generateKey(), placement: placement, epoch: 1)
        }
        let search = CanarySearch(patterns: CanarySearch.patterns(label: "name", secret: Array("acme/orders".utf8)))
        let material = PlacementMaterial(placement: "eu", search: search, cluster: cluster)
        let held = try material.find(in: data, of: 9, passphrasePath: "\(folder.path)/passphrase")
        #expect(held.rows == ["name (raw) in \(data)/store/1.log"] && held.epochs.count == 2)

        _ = try epochs.remove(placement: "eu", epoch: 1)
        try PrivateFile.write("", to: "\(data)/store/1.log", replacing: true)
        let wiped = try material.find(in: data, of: 9, passphrasePath: "\(folder.path)/passphrase")
        #expect(wiped.rows == [] && wiped.epochs == [])
    }
}
