import Backup
import KeyCrypto
import TestSupport
import Testing

@Suite("The files of a backup")
struct BackupFormatTests {
    private let key: SharedSecret
    private var manifest = BackupManifest()

    init() throws {
        key = try KeyType.aes256.generate()
        let check = try KeyHierarchy(cluster: [7]).checkValue(of: key.bytes, placement: "eu", epoch: 3)
        (manifest.cluster, manifest.placement, manifest.node, manifest.jurisdictions) = ("07", "eu", "a", ["EU"])
        (manifest.time, manifest.required, manifest.custodians) = (1_798_236_900_007, 3, ["a", "b", "c", "d"])
        manifest.epochs = [.init(number: 3, checkValue: check)]
    }

    @Test("Any M shares give the key and no M - 1 do; every holder makes the same ones")
    func threshold() throws {
        let shares = try SecretSharing.split(key, into: 5, required: 3, context: [1])
        for chosen in 1..<32 {
            let places = shares.indices.filter { (place: Int) in !(chosen >> place).isMultiple(of: 2) }
            let some = places.map { (number: UInt8($0 + 1), value: shares[$0]) }
            #expect(try (SecretSharing.combine(some).revealed() == key.revealed()) == (some.count >= 3), "\(chosen)")
        }
        let again = { try SecretSharing.split(key, into: 5, required: 3, context: [$0]).map { $0.revealed() } }
        #expect(try again(1) == shares.map { $0.revealed() })
        #expect(try Set(again(1) + again(2)).count == 10)
    }

    @Test("Shares open by their custodians' keys only, count once, and are of use to one node")
    func ceremony() throws {
        let type = KeyType.postQuantum(.xWing)
        let custodians = try (0..<4).map { _ in try type.generate() }
        let publicKeys = try custodians.map { Array(try type.privateKey($0).publicKey().encoded().suffix(1216)) }
        let folders = [try TemporaryFolder(), try TemporaryFolder()]
        let nodes = try folders.map {
            try NodeKeys(directory: $0.path, seal: DevFileSeal(path: $0.path + "/seal", isProduction: false))
        }
        let shares = try EpochShare.issue(
            key, of: manifest.epochs[0], for: manifest, publicKeys: publicKeys, wipeAfter: 5)
        let released = try zip(shares, custodians).map {
            try EpochShare(file: $0.file()).released(by: $1, to: nodes[0].publicKey)
        }
        let combine = { (places: [Int], node: Int) in
            try EpochShare.combine(places.map { released[$0] }, to: manifest.epochs[0], of: manifest, at: nodes[node])
        }
        #expect(try combine([3, 0, 2], 0).revealed() == key.revealed())
        #expect(throws: BackupError.self) { try combine([0, 1, 1], 0) }
        #expect(throws: BackupError.self) { try combine([0, 1, 2], 1) }
        #expect(throws: BackupError.self) { try shares[0].released(by: custodians[1], to: nodes[0].publicKey) }
        let text = String(decoding: try shares[0].file(), as: UTF8.self).replacing("\"EU\"", with: "\"US\"")
        let moved = try EpochShare(file: Array(text.utf8))
        #expect(throws: BackupError.self) { try moved.released(by: custodians[0], to: nodes[0].publicKey) }
    }

    @Test("Equal chunks give equal bytes under one epoch key only, and no changed bit goes unnoticed")
    func chunks() throws {
        let (cipher, other) = (BackupCipher(epochKey: key), BackupCipher(epochKey: try KeyType.aes256.generate()))
        let sealed = try cipher.seal([1, 2, 3])
        #expect(try cipher.open(sealed) == [1, 2, 3])
        #expect(try cipher.seal([1, 2, 3]) == sealed)
        #expect(try Set([sealed, cipher.seal([1, 2, 4]), other.seal([1, 2, 3])].map { $0[5..<37] }).count == 3)
        #expect(throws: BackupError.self) { try other.open(sealed) }
        for place in sealed.indices {
            var changed = sealed
            changed[place] ^= 1
            #expect(throws: BackupError.self) { try cipher.open(changed) }
            #expect(throws: BackupError.self) { try cipher.open(Array(sealed[..<place])) }
        }
    }

    @Test("Damage to a manifest shows without a key, and a rewritten one with the epoch key")
    func manifests() throws {
        let cipher = BackupCipher(epochKey: key)
        let file = try manifest.sealed(by: cipher)
        #expect(manifest.id == "20261225T221500007Z")
        #expect(try BackupManifest(file: file, authenticatedBy: cipher) == manifest)
        for place in file.indices {
            var changed = file
            changed[place] ^= 1
            #expect(throws: BackupError.self) { try BackupManifest(file: changed) }
        }
        let forged = try manifest.sealed(by: BackupCipher(epochKey: KeyType.aes256.generate()))
        #expect(try BackupManifest(file: forged) == manifest)
        #expect(throws: BackupError.self) { try BackupManifest(file: forged, authenticatedBy: cipher) }
    }
}
