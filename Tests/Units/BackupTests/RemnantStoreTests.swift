import Backup
import FoundationEssentials
import KeyCrypto
import Synchronization
import TestSupport
import Testing

@Suite("The remnants on a disk")
struct RemnantStoreTests {
    /// Seals under its newest key and opens under any, as a keyring does during a change.
    private final class ChangingSeal: Seal {
        let name = "changing"
        private let keys = Mutex<[RootKeySeal]>([])

        init() throws { try addKey() }

        func addKey() throws {
            let seal = RootKeySeal(try KeyType.aes256.generate())
            keys.withLock { $0.insert(seal, at: 0) }
        }

        func dropFormerKeys() { keys.withLock { $0 = [$0[0]] } }

        func seal(_ secret: borrowing SecretBytes, label: String) throws(CryptoError) -> [UInt8] {
            try keys.withLock { $0[0] }.seal(secret, label: label)
        }

        func unseal(_ record: [UInt8], label: String) throws(CryptoError) -> SecretBytes {
            for key in keys.withLock({ $0 }) {
                do { return try key.unseal(record, label: label) } catch { continue }
            }
            throw .sealRejected
        }
    }

    private static let plaintexts = [Array("eu/acme/orders".utf8), [2]]

    private let folder: TemporaryFolder
    private let seal: ChangingSeal
    private let store: RemnantStore
    private let epochKey: SharedSecret

    init() throws {
        folder = try TemporaryFolder()
        seal = try ChangingSeal()
        store = try RemnantStore(data: folder.path, cluster: [7], seal: seal)
        epochKey = try KeyType.aes256.generate()
    }

    private func write(then last: () throws -> Void = {}) throws -> RemnantName {
        try store.write(RemnantManifest(placement: "eu", time: 1000), epochKeys: [3: epochKey]) { take in
            for plaintext in Self.plaintexts { try take(plaintext) }
            try last()
        }
    }

    private func read(_ name: RemnantName) throws -> [[UInt8]] {
        let remnant = try restarted().open(name)
        return try remnant.manifest.chunks.map { try remnant.plaintext(of: store.chunk($0, of: name), named: $0) }
    }

    private func restarted() throws -> RemnantStore { try RemnantStore(data: folder.path, cluster: [7], seal: seal) }

    private func remove(_ file: String, of name: RemnantName) throws {
        try FileManager.default.removeItem(atPath: "\(folder.path)/remnants/\(name)/\(file)")
    }

    @Test func `a remnant opens after a restart, and no file shows its rows or keys`() throws {
        let name = try write()
        #expect(try restarted().list() == [name])
        #expect(try read(name) == Self.plaintexts)
        #expect(try restarted().open(name).epochKeys.mapValues { $0.revealed() } == [3: epochKey.revealed()])
        for file in try folder.names(in: "remnants/\(name)") {
            let bytes = try folder.bytes("remnants/\(name)/\(file)")
            #expect(!bytes.contains(Self.plaintexts[0]) && !bytes.contains(epochKey.revealed()), "\(file)")
        }
    }

    @Test func `a second remnant of the same millisecond leaves the first alone`() throws {
        let names = [try write(), try write()]
        #expect(try store.list() == names && names[0] != names[1])
        try store.erase(names[1])
        #expect(try read(names[0]) == Self.plaintexts)
        #expect(try folder.names(in: "remnants/eu") == [names[0].id])
    }

    @Test func `an erasure is remembered across a restart, and its name is not used again meanwhile`() throws {
        let name = try write()
        try store.eraseAndRemember(name)
        #expect(try restarted().list() == [] && restarted().erased() == [name])
        #expect(try write() != name)
        try store.forget(name)
        #expect(try store.erased() == [])
    }

    @Test func `a remnant whose erasure has not begun is not reported as erased`() throws {
        let name = try write()
        try folder.write([UInt8](), "remnants/\(name).erased")
        #expect(try restarted().list() == [name] && restarted().erased() == [])
    }

    @Test func `a copy keeps its name and its manifest under another seal`() throws {
        let name = try write()
        let elsewhere = try TemporaryFolder()
        let other = try RemnantStore(data: elsewhere.path, cluster: [7], seal: ChangingSeal())
        #expect(try other.copy(name, from: store) == name)
        #expect(try other.open(name).manifestFile == store.manifestFile(of: name))
        #expect(try other.copy(name, from: store) != name)
    }

    @Test func `a write that fails leaves nothing`() throws {
        #expect(throws: BackupError.self) { try write { throw BackupError("no space") } }
        #expect(try folder.names(in: "remnants/eu") == [])
    }

    @Test func `what a crash has left half written is no remnant, and goes at the next start`() throws {
        let crashed = try TemporaryFolder()
        _ = try write {
            #expect(try store.list() == [])
            try FileManager.default.copyItem(atPath: "\(folder.path)/remnants", toPath: "\(crashed.path)/remnants")
        }
        try #require(try crashed.names(in: "remnants/eu").count == 1)
        _ = try RemnantStore(data: crashed.path, cluster: [7], seal: seal)
        #expect(try crashed.names(in: "remnants/eu") == [])
    }

    @Test func `a damaged remnant stays, and says so`() throws {
        let names = [try write(), try write()]
        try remove("manifest", of: names[0])
        try folder.write([0], "remnants/\(names[1])/\(try store.open(names[1]).manifest.chunks[1])")
        #expect(try restarted().list() == names)
        for name in names { #expect(throws: BackupError.self) { try read(name) } }
    }

    @Test(arguments: EpochStore.fileNames) func `either copy of the keys is enough`(lost: String) throws {
        let name = try write()
        try remove(lost, of: name)
        #expect(try read(name) == Self.plaintexts)
    }

    @Test func `a change of seals covers every remnant, also one that is being written`() throws {
        let earlier = try write()
        let later = try write {
            try seal.addKey()
            try store.reseal()
            seal.dropFormerKeys()
        }
        #expect(try read(earlier) == Self.plaintexts)
        #expect(try read(later) == Self.plaintexts)
    }

    @Test func `a remnant that a change of seals has missed does not stop the next change`() throws {
        let missed = try write()
        try seal.addKey()
        seal.dropFormerKeys()
        try store.reseal()
        #expect(try store.list() == [missed])
        #expect(throws: CryptoError.self) { try read(missed) }
    }
}
