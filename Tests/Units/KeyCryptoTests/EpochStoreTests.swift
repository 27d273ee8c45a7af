import Glibc
import KeyCrypto
import TestSupport
import Testing

@Suite("Epoch store")
struct EpochStoreTests {
    let directory: TemporaryFolder
    let seal: any Seal

    init() throws {
        directory = try TemporaryFolder()
        seal = try DevFileSeal(path: directory.path + "/seal.key", isProduction: false)
    }

    func open(cluster: [UInt8] = [1, 2], replica: UInt64 = 65537) throws(CryptoError) -> EpochStore {
        try EpochStore(directory: directory.path, cluster: cluster, replica: replica, seal: seal)
    }

    @Test("Keys survive a restart, and the receipt names what was stored")
    func roundTrip() throws {
        let key = try secret(Array(0..<32))
        let store = try open()
        let receipt = try store.put(key, placement: "eu", epoch: 5)
        _ = try store.put(secret(Array(1..<33)), placement: "eu", epoch: 6)
        _ = try store.put(secret(Array(2..<34)), placement: "de", epoch: 6)
        let check = try KeyHierarchy(cluster: [1, 2]).checkValue(of: key, placement: "eu", epoch: 5)
        #expect(receipt.checkValue == check)
        #expect(
            receipt.digest
                == (try EpochReceipt.digest(
                    cluster: [1, 2], placement: "eu", epoch: 5, replica: 65537, checkValue: check)))
        let again = try open()
        #expect(again.repairedCopy == nil)
        #expect(
            again.list().map(\.id) == [
                EpochID(placement: "de", epoch: 6), EpochID(placement: "eu", epoch: 5),
                EpochID(placement: "eu", epoch: 6),
            ])
        #expect(again.get(placement: "eu", epoch: 5).map { reveal($0.bytes) } == Array(0..<32))
        #expect(again.get(placement: "us", epoch: 5) == nil)
    }

    @Test("The file that had a removed key is overwritten, unless it has another name")
    func overwritten() throws {
        let store = try open()
        _ = try store.put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        let paths = EpochStore.fileNames.map { "\(directory.path)/\($0)" }
        try #require(link(paths[1], directory.path + "/copy") == 0)
        let descriptors = paths.map { Glibc.open($0, O_RDONLY) }
        #expect(try store.remove(placement: "eu", epoch: 5))
        for (descriptor, isOverwritten) in zip(descriptors, [true, false]) {
            var bytes = [UInt8](repeating: 0, count: 4096)
            #expect(Glibc.read(descriptor, &bytes, 4096) > 100)
            #expect(bytes.allSatisfy { $0 == 0 } == isOverwritten)
            close(descriptor)
        }
    }

    @Test("Keys that were set aside come back where the log knows them, and leave no copy")
    func setAside() throws {
        for epoch in [5, 6] as [UInt32] { _ = try open().put(secret(Array(0..<32)), placement: "eu", epoch: epoch) }
        for path in EpochStore.fileNames.map({ "\(directory.path)/\($0)" }) {
            try #require(rename(path, path + EpochStore.asideSuffix) == 0)
        }
        try open().reclaim { $0.id.epoch == 5 }
        #expect(try open().list().map(\.id.epoch) == [5])
        #expect(try open().remove(placement: "eu", epoch: 5))
        try open().reclaim { _ in true }
        #expect(try open().list().map(\.id.epoch) == [6])
    }

    @Test("The same key may be stored twice, another key for the epoch may not")
    func conflict() throws {
        let store = try open()
        let receipt = try store.put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        #expect(try store.put(secret(Array(0..<32)), placement: "eu", epoch: 5) == receipt)
        #expect(throws: CryptoError.epochConflict(placement: "eu", epoch: 5)) {
            try store.put(secret(Array(1..<33)), placement: "eu", epoch: 5)
        }
        #expect(store.get(placement: "eu", epoch: 5).map { reveal($0.bytes) } == Array(0..<32))
    }

    @Test("A removed key is gone after a restart and while running")
    func remove() throws {
        let store = try open()
        _ = try store.put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        #expect(try store.remove(placement: "eu", epoch: 5))
        #expect(try !store.remove(placement: "eu", epoch: 5))
        #expect(store.get(placement: "eu", epoch: 5) == nil)
        #expect(try open().list().isEmpty)
    }

    @Test("Every flipped bit in both copies is refused with a clear error, never a wrong key")
    func damage() throws {
        _ = try open().put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        let names = EpochStore.fileNames
        let sound = try directory.bytes(names[0])
        #expect(try directory.bytes(names[1]) == sound)
        let accepted = try sound.acceptedFlips { flipped in
            for name in names { try directory.write(flipped, name) }
            if case .storeDamaged = failure({ try open() }) { return false }
            return true
        }
        #expect(accepted == [])
        for count in 0..<sound.count {
            for name in names { try directory.write(Array(sound.prefix(count)), name) }
            #expect(failure { try open() } != nil)
        }
    }

    @Test("One damaged or lost copy is named and repaired from the other", arguments: [0, 1], [true, false])
    func repair(copy: Int, lost: Bool) throws {
        _ = try open().put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        let name = EpochStore.fileNames[copy]
        let sound = try directory.bytes(name)
        var damaged = sound
        damaged[sound.count / 2] ^= 1
        if lost { #expect(unlink(directory.path + "/" + name) == 0) } else { try directory.write(damaged, name) }
        let store = try open()
        #expect(store.repairedCopy?.hasSuffix(name) == true)
        #expect(store.get(placement: "eu", epoch: 5).map { reveal($0.bytes) } == Array(0..<32))
        #expect(try open().repairedCopy == nil)
    }

    @Test("An older copy loses against the newer one")
    func older() throws {
        let store = try open()
        _ = try store.put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        let old = try directory.bytes(EpochStore.fileNames[1])
        _ = try store.put(secret(Array(1..<33)), placement: "eu", epoch: 6)
        try directory.write(old, EpochStore.fileNames[1])
        let again = try open()
        #expect(again.list().map(\.id.epoch) == [5, 6])
        #expect(again.repairedCopy?.hasSuffix(EpochStore.fileNames[1]) == true)
    }

    @Test("A store of another cluster, node or incarnation is refused and not touched")
    func foreign() throws {
        _ = try open().put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        let before = try directory.bytes(EpochStore.fileNames[0])
        for attempt in [([1, 3] as [UInt8], 65537 as UInt64), ([1, 2], 65538)] {
            guard
                case .storeForeign = failure({
                    try open(cluster: attempt.0, replica: attempt.1)
                })
            else {
                Issue.record("the store was accepted")
                continue
            }
        }
        #expect(try directory.bytes(EpochStore.fileNames[0]) == before)
    }

    @Test("Another seal does not open the store and does not overwrite it")
    func otherSeal() throws {
        _ = try open().put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        let before = try directory.bytes(EpochStore.fileNames[0])
        let other = try DevFileSeal(path: directory.path + "/other.key", isProduction: false)
        let error = failure { try EpochStore(directory: directory.path, cluster: [1, 2], replica: 65537, seal: other) }
        #expect(error == .sealedFileRejected(path: directory.path + "/" + EpochStore.fileNames[0]))
        #expect(try directory.bytes(EpochStore.fileNames[0]) == before)
    }

    @Test("When the disk refuses, nothing is stored, no receipt is given, and other files stay")
    func diskFailure() throws {
        let store = try open()
        try directory.write([1], "neighbour")
        _ = try store.put(secret(Array(0..<32)), placement: "eu", epoch: 5)
        let blocked = directory.path + "/" + EpochStore.fileNames[0] + ".new"
        #expect(mkdir(blocked, 0o700) == 0)
        #expect(throws: CryptoError.self) { try store.put(secret(Array(1..<33)), placement: "eu", epoch: 6) }
        #expect(store.get(placement: "eu", epoch: 6) == nil)
        #expect(rmdir(blocked) == 0)
        #expect(try open().list().map(\.id.epoch) == [5])
        #expect(try directory.bytes("neighbour") == [1])
    }

    @Test("No key stands readable in any file of the directory")
    func atRest() throws {
        let key: [UInt8] = Array("canary-canary-canary-canary-32by".utf8)
        _ = try open().put(secret(key), placement: "eu", epoch: 5)
        for name in try directory.names() {
            let text = String(decoding: try directory.bytes(name), as: UTF8.self)
            #expect(!text.contains("canary"))
        }
    }
}
