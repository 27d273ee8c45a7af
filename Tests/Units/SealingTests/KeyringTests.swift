import Files
import Foundation
import KeyCrypto
import Sealing
import TestSupport
import Testing

@Suite("A node's keyring")
struct KeyringTests {
    @Test func `a passphrase alone seals directly, until a seal is added`() throws {
        let node = try SealedNode()
        let first = try node.start()
        try first.put(epoch: 1)
        var words = Array("first words".utf8)
        let released = try PassphraseSeal(passphrase: SecretBytes(wiping: &words))
        #expect(try NodeKeys(directory: node.secrets, seal: released).publicKey == first.keys.publicKey)

        try node.configure(["spare": node.passphrase("spare")])
        let waiting = try node.start()
        #expect(waiting.added == ["passphrase"] && !waiting.keyring.hasRootKey)
        try waiting.keyring.add("spare")
        #expect(refusal { try waiting.keyring.add("spare") } == .refused)
        #expect(refusal { try waiting.keyring.add("nobody") } == .refused)
        try waiting.put(epoch: 2)

        for (lost, opener) in [("passphrase", "spare"), ("spare", "passphrase")] {
            let kept = try node.folder.bytes(lost)
            try node.write("wrong", to: lost)
            let next = try node.start()
            #expect(next.keyring.opener == opener && next.problem(of: lost)?.code == .rejected)
            #expect(next.epochNumbers == [1, 2] && next.keys.publicKey == first.keys.publicKey)
            try node.folder.write(kept, lost)
        }
    }

    @Test func `a removed seal opens nothing, not even with the old keyring`() throws {
        let node = try SealedNode()
        try node.configure(["next": node.passphrase("next")])
        let running = try node.start()
        try running.put(epoch: 1)
        let old = try node.keyringFiles()
        try running.keyring.rotate(removing: ["passphrase"])
        #expect(try node.start().added == ["next"] && node.start().epochNumbers == [1])

        try node.restore(old)
        let thief = try node.keyring()
        #expect(thief.isOpen)
        #expect(throws: CryptoError.self) { try NodeKeys(directory: node.secrets, seal: thief) }
        #expect(throws: CryptoError.self) {
            try EpochStore(directory: node.secrets, cluster: [1], replica: 1, seal: thief)
        }
    }

    @Test(arguments: ["direct", "keyring", "half changed"])
    func `a salvage opens a disk with its passphrase under any name`(state: String) throws {
        let node = try SealedNode()
        let lost = try node.start(between: { if state == "half changed" { throw TestFailure("power fails") } })
        try lost.put(epoch: 1)
        if state != "direct" {
            try node.configure(["spare": node.passphrase("spare")])
            #expect(refusal { try lost.keyring.add("spare") } == (state == "keyring" ? nil : .incomplete))
        }
        try node.write("the words of another node", to: "passphrase")
        try node.configure(["other": node.passphrase("other")])
        let closed = try node.keyring(salvaging: true)
        #expect(!closed.isOpen && closed.salvageObstacles.contains("this node's seal other: the passphrase in"))

        try node.write("first words", to: "old")
        try node.configure(["other": node.passphrase("other"), "old": "{passphraseFile: \(node.path)/old}"])
        let opened = try node.keyring(salvaging: true)
        let epochs = try EpochStore(directory: node.secrets, cluster: [1], replica: 1, seal: opened)
        #expect(epochs.list().map(\.id.epoch) == [1])
    }

    @Test func `a passphrase is changed in its file`() throws {
        let node = try SealedNode()
        let running = try node.start()
        try running.put(epoch: 1)
        try node.write("second words", to: "passphrase")
        try running.keyring.prove([])
        #expect(running.problem(of: "passphrase")?.code == .rejected)
        try running.keyring.rotate()
        #expect(running.problem(of: "passphrase") == nil)
        #expect(try node.start().epochNumbers == [1])
        try node.write("first words", to: "passphrase")
        #expect(try !node.keyring().isOpen)
    }

    @Test func `no removal leaves a node without a seal that answers`() throws {
        let node = try SealedNode()
        try node.configure(["a": node.passphrase("a"), "b": node.passphrase("b")])
        let running = try node.start()
        let before = try node.keyringFiles()
        #expect(refusal { try running.keyring.rotate(removing: ["passphrase", "a", "b"]) } == .refused)
        #expect(refusal { try running.keyring.rotate(removing: ["c"]) } == .refused)
        try FileManager.default.removeItem(atPath: "\(node.path)/b")
        #expect(refusal { try running.keyring.rotate(removing: ["a"]) } == .unavailable)
        #expect(try node.keyringFiles() == before)
        try running.keyring.rotate(removing: ["a", "b"])
        #expect(try node.start().added == ["passphrase"])
    }

    @Test(arguments: ["passphrase", "dev-file", "root key"])
    func `a change that dies between two files is completed by the next start`(from: String) throws {
        let node = try SealedNode()
        node.hasPassphrase = from != "dev-file"
        if from == "root key" { try node.configure(["next": node.passphrase("next")]) }
        let dying = try node.start(between: { throw TestFailure("power fails") })
        try dying.put(epoch: 1)
        try node.configure(["next": node.passphrase("next")])
        let code = refusal {
            if from == "root key" {
                try dying.keyring.rotate(removing: ["passphrase"])
            } else {
                try dying.keyring.add("next")
            }
        }
        #expect(code == .incomplete)
        #expect(try node.start().epochNumbers == [1])

        node.hasPassphrase = false
        #expect(!TextFile.exists("\(node.secrets)/dev-seal.key"))
        let last = try node.start()
        #expect(last.epochNumbers == [1] && last.keys.publicKey == dying.keys.publicKey)
        #expect(!last.added.contains("dev-file"))
    }

    @Test(arguments: [0, 1])
    func `a keyring that cannot be written changes nothing`(copy: Int) throws {
        let node = try SealedNode()
        try node.configure(["next": node.passphrase("next")])
        let running = try node.start()
        let obstacle = "\(node.secrets)/\(KeyringFile.fileNames[copy]).new"
        try PrivateFile.makeDirectory(obstacle)
        #expect(refusal { try running.keyring.rotate(removing: ["passphrase"]) } == .unavailable)
        try running.put(epoch: 1)
        // A start at this moment may find the new root key in one copy.
        #expect(
            try EpochStore(directory: node.secrets, cluster: [1], replica: 1, seal: node.keyring()).list().count == 1)
        try FileManager.default.removeItem(atPath: obstacle)
        try running.keyring.complete()
        #expect(try node.start().added == ["passphrase", "next"] && node.start().epochNumbers == [1])
    }

    @Test func `a first keyring that cannot be written leaves the node as it was`() throws {
        let node = try SealedNode()
        node.hasPassphrase = false
        let running = try node.start()
        try running.put(epoch: 1)
        try node.configure(["next": node.passphrase("next")])
        try PrivateFile.makeDirectory("\(node.secrets)/\(KeyringFile.fileNames[1]).new")
        #expect(refusal { try running.keyring.add("next") } == .unavailable)
        try node.configure([:])
        #expect(try node.start().added == ["dev-file"] && node.start().epochNumbers == [1])
    }

    @Test(arguments: [1, 2] as [UInt64])
    func `epoch keys that were set aside follow the root key, whoever's they are`(replica: UInt64) throws {
        let node = try SealedNode()
        try node.configure(["next": node.passphrase("next")])
        let aside = { (seal: Keyring) in
            try EpochStore(
                directory: node.secrets, cluster: [1], replica: replica, seal: seal, suffix: EpochStore.asideSuffix)
        }
        _ = try aside(node.start().keyring).put(SystemRandom().secret(32), placement: "eu", epoch: 7)
        try node.start().keyring.rotate()
        #expect(try aside(node.keyring()).list().map(\.id.epoch) == [7])
    }

    @Test func `one damaged copy is repaired, and two are refused`() throws {
        let node = try SealedNode()
        try node.configure(["next": node.passphrase("next")])
        try node.start().put(epoch: 1)
        let sound = try node.keyringFiles()
        var damaged = sound[0]
        for place in damaged.indices {
            damaged[place] ^= 1
            #expect(KeyringFile(parsing: damaged) == nil)
            damaged[place] ^= 1
        }
        damaged[20] ^= 1
        for files in [[damaged, sound[1]], [sound[0], damaged]] {
            try node.restore(files)
            #expect(try node.start().epochNumbers == [1])
            #expect(try node.keyringFiles().allSatisfy { KeyringFile(parsing: $0) != nil })
        }
        try node.restore([damaged, damaged])
        #expect(refusal { _ = try node.keyring() } == .refused)
    }

    @Test func `a keyring that is lost while the node runs is written again`() throws {
        let node = try SealedNode()
        try node.configure(["next": node.passphrase("next")])
        let running = try node.start()
        try running.put(epoch: 1)
        try node.restore([[0], [0]])
        try running.keyring.complete()
        #expect(try node.start().epochNumbers == [1])
    }

    @Test func `a proof that is too old does not count`() throws {
        let node = try SealedNode()
        node.proofLife = .zero
        let running = try node.start()
        running.watch()
        #expect(running.keyring.status.map(\.isUp) == [false])
        #expect(running.problem(of: "passphrase")?.description.contains("has not answered") == true)
    }

    @Test func `a keyring that was changed without the root key does not open`() throws {
        let node = try SealedNode()
        try node.configure(["next": node.passphrase("next")])
        _ = try node.start()
        var body = Array(try node.keyringFiles()[0].dropLast(32))
        body[try #require(body.firstRange(of: Array("next".utf8))).lowerBound] = UInt8(ascii: "t")
        let forged = try body + SHA256Digest.hash(body)
        try node.restore([forged, forged])
        let keyring = try node.keyring()
        #expect(!keyring.isOpen && keyring.status.first?.proof.problem?.code == .rejected)
    }

    @Test func `a file among the data is no seal`() throws {
        let node = try SealedNode()
        let running = try node.start()
        try node.write("words", to: "data/words")
        try FileManager.default.createSymbolicLink(atPath: "\(node.path)/link", withDestinationPath: "data/words")
        for file in ["data/words", "link"] {
            try node.configure(["near": "{passphraseFile: \(node.path)/\(file)}"])
            #expect(refusal { try running.keyring.add("near") } == .refused)
        }
        #expect(!running.keyring.hasRootKey)
    }

    @Test(arguments: [KeyType.postQuantum(.xWing), .postQuantum(.mlKEM768), .rsa(bits: 2048)])
    func `an escrow opens by its private key only, and is never the only seal`(type: KeyType) throws {
        let node = try SealedNode()
        let key = try type.generate()
        let der = Data(try type.privateKey(key).publicKey().encoded())
        let text = der.base64EncodedString(options: .lineLength64Characters)
        try node.write("\u{FEFF}-----BEGIN PUBLIC KEY-----\r\n\(text)\r\n-----END PUBLIC KEY-----\r\n", to: "safe.pub")
        try node.configure(["safe": "{escrow: \(node.path)/safe.pub}"])
        let running = try node.start()
        try running.put(epoch: 1)
        #expect(refusal { try running.keyring.rotate(removing: ["passphrase"]) } == .refused)

        try node.write("forgotten", to: "passphrase")
        let sealed = try node.keyring()
        let wrap = try #require(sealed.status.last?.escrow)
        #expect(refusal { try sealed.offer(KeyType.aes256.generate(), by: "safe") } == .rejected && !sealed.isOpen)
        try sealed.offer(KeyTransport.unwrap(wrap.rootKey, with: key, of: type), by: "safe")
        let rescued = try node.start(sealed)
        try rescued.keyring.rotate()
        #expect(try node.start().epochNumbers == [1])
    }
}
