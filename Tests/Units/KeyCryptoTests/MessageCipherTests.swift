import Crypto
import FoundationEssentials
import KeyCrypto
import Testing

@Suite("Message encryption")
struct MessageCipherTests {
    let key: SharedSecret
    let cipher: MessageCipher
    /// Where most messages belong.
    let place: AssociatedData

    init() throws {
        place = try Place().data([("a", "b")])
        key = try shared(Array(0..<32))
        cipher = try MessageCipher(incarnation: 1)
    }

    func encrypt(_ plaintext: [UInt8]) throws -> [UInt8] {
        try cipher.encrypt(plaintext, key: key, associatedData: place)
    }

    func decrypt(_ ciphertext: [UInt8]) throws -> [UInt8] {
        try cipher.decrypt(ciphertext, key: key, associatedData: place)
    }

    @Test("What was encrypted decrypts, at every length class", arguments: [1, 15, 16, 17, 32, 4096, 65535, 65536])
    func roundTrip(count: Int) throws {
        var random = TestRandom(state: UInt64(count))
        let plaintext = random.bytes(count)
        let ciphertext = try encrypt(plaintext)
        #expect(try decrypt(ciphertext) == plaintext)
        let other = try MessageCipher(incarnation: 2)
        #expect(try other.decrypt(ciphertext, key: key, associatedData: place) == plaintext)
    }

    @Test("A cipher that changes between keys and contexts agrees with one that is new")
    func changingKeys() throws {
        let keys = [key, key, try shared(Array(1...32)), key]
        let places = [place, try Place().data([("a", "c")]), place]
        for turn in 0..<12 {
            let key = keys[turn % keys.count]
            let place = places[turn / 2 % places.count]
            let ciphertext = try cipher.encrypt([UInt8(turn)], key: key, associatedData: place)
            let new = try MessageCipher(incarnation: 2)
            #expect(try new.decrypt(ciphertext, key: key, associatedData: place) == [UInt8(turn)])
        }
    }

    @Test("An empty or an over-long plaintext is refused by name")
    func limits() throws {
        #expect(throws: CryptoError.plaintextEmpty) { try encrypt([]) }
        #expect(throws: CryptoError.plaintextTooLarge(limit: 65536)) {
            try encrypt([UInt8](repeating: 0, count: 65537))
        }
        #expect(throws: CryptoError.invalidInput("message key length")) {
            try cipher.encrypt([1], key: shared([1, 2, 3]), associatedData: place)
        }
    }

    @Test("A 32-byte plaintext stays under 300 bytes with the longest placement name")
    func size() throws {
        let place = try Place(placement: String(repeating: "p", count: 63)).data()
        let ciphertext = try cipher.encrypt([UInt8](repeating: 1, count: 32), key: key, associatedData: place)
        #expect(ciphertext.count < 300)
        #expect(ciphertext.count == 203)
    }

    @Test("Every flipped bit is refused with the one error")
    func bitFlips() throws {
        let ciphertext = try encrypt(Array("plaintext".utf8))
        let accepted = ciphertext.acceptedFlips { flipped in
            failure { try decrypt(flipped) } != .ciphertextRejected
        }
        #expect(accepted == [])
        #expect(try decrypt(ciphertext) == Array("plaintext".utf8))
    }

    @Test("Every truncation and every extension is refused")
    func lengths() throws {
        let ciphertext = try encrypt(Array("plaintext".utf8))
        for count in 0..<ciphertext.count {
            #expect(throws: CryptoError.ciphertextRejected) {
                try cipher.decrypt([UInt8](ciphertext.prefix(count)), key: key, associatedData: place)
            }
        }
        #expect(throws: CryptoError.ciphertextRejected) { try decrypt(ciphertext + [0]) }
    }

    @Test("A ciphertext opens in no other place", arguments: 0..<9)
    func swaps(field: Int) throws {
        let home = Place()
        var away = home
        var context: [(key: String, value: String)] = [("a", "b"), ("c", "d")]
        switch field {
        case 0: away.cluster = [9, 8]
        case 1: away.placement = "us"
        case 2: away.tenant = "acmf"
        case 3: away.keyID[15] ^= 1
        case 4: away.version += 1
        case 5: context = []
        case 6: context = [("a", "b"), ("c", "e")]
        case 7: context = [("a", "bc"), ("", "d")].filter { !$0.0.isEmpty }
        default: context = [("ab", ""), ("c", "d")]
        }
        let ciphertext = try cipher.encrypt([1, 2, 3], key: key, associatedData: home.data([("c", "d"), ("a", "b")]))
        #expect(
            try cipher.decrypt(ciphertext, key: key, associatedData: home.data([("a", "b"), ("c", "d")])) == [1, 2, 3])
        #expect(throws: CryptoError.ciphertextRejected) {
            try cipher.decrypt(ciphertext, key: key, associatedData: away.data(context))
        }
    }

    @Test("Another key, also of another length, is refused with the same error")
    func otherKey() throws {
        let ciphertext = try encrypt([1])
        for bytes in [Array(1..<33), Array(0..<16), Array(0..<64)] as [[UInt8]] {
            #expect(throws: CryptoError.ciphertextRejected) {
                try cipher.decrypt(ciphertext, key: shared(bytes), associatedData: place)
            }
        }
    }

    @Test("Salts differ although the generator repeats itself, within and between ciphers")
    func stuckGenerator() throws {
        var salts: Set<[UInt8]> = []
        for _ in 0..<4 {
            let cipher = try MessageCipher(incarnation: 1, random: StuckRandom())
            for message in 0..<500 {
                let bytes = [UInt8(message & 0xFF), UInt8(message >> 8)]
                let ciphertext = try cipher.encrypt(bytes, key: key, associatedData: place)
                salts.insert(try CiphertextHeader(parsing: ciphertext).salt)
                let again = try cipher.encrypt(bytes, key: key, associatedData: place)
                salts.insert(try CiphertextHeader(parsing: again).salt)
            }
        }
        #expect(salts.count == 4000)
    }

    @Test("The derivation, commitment and tag are those of the written format, computed by another library")
    func crossCheck() throws {
        let plaintext = Array("cross-check".utf8)
        let ciphertext = try encrypt(plaintext)
        let header = try CiphertextHeader(parsing: ciphertext)
        let headerCount = header.serialized.count
        #expect(Array(ciphertext[..<headerCount]) == header.serialized)

        let context: [UInt8] = [1, 0, 0, 0, 4] + header.salt + [UInt8](SHA256.hash(data: place.encoded))
        let fixed = Array("claviger/message/1".utf8) + [0] + context + [0, 0, 2, 0x60]
        let secret = SymmetricKey(data: Array(0..<32) as [UInt8])
        var derived: [UInt8] = []
        for block: UInt8 in 1...3 {
            derived += [UInt8](HMAC<SHA256>.authenticationCode(for: [0, 0, 0, block] + fixed, using: secret))
        }
        #expect(Array(derived[44..<76]) == header.commitment)
        let box = try AES.GCM.SealedBox(
            nonce: AES.GCM.Nonce(data: derived[32..<44]), ciphertext: ciphertext[headerCount..<ciphertext.count - 16],
            tag: ciphertext.suffix(16))
        let opened = try AES.GCM.open(
            box, using: SymmetricKey(data: derived[..<32]), authenticating: header.serialized + place.encoded)
        #expect([UInt8](opened) == plaintext)
    }

    @Test("Parsing random bytes never traps, with and without a plausible beginning")
    func garbage() throws {
        let good = try encrypt(Array("x".utf8))
        var random = TestRandom(state: 7)
        for round in 0..<20_000 {
            var bytes = random.bytes(Int(random.next() % 260))
            if round % 2 == 0 { bytes = Array(good.prefix(Int(random.next() % 40))) + bytes }
            if let header = try? CiphertextHeader(parsing: bytes) { #expect(bytes.starts(with: header.serialized)) }
            #expect(throws: CryptoError.ciphertextRejected) { try decrypt(bytes) }
        }
    }

    @Test("Associated data refuses bad names, ids and contexts by name")
    func badInput() throws {
        for name in ["", "-a", "a-", "A", "a_b", "a/b", "é", String(repeating: "a", count: 64)] {
            #expect(throws: CryptoError.invalidInput("placement name")) { try Place(placement: name).data() }
            #expect(throws: CryptoError.invalidInput("tenant name")) { try Place(tenant: name).data() }
        }
        #expect(throws: CryptoError.invalidInput("key id")) { try Place(keyID: [1]).data() }
        #expect(throws: CryptoError.invalidInput("cluster id")) { try Place(cluster: []).data() }
        #expect(throws: CryptoError.invalidInput("encryption context: a key appears twice")) {
            try Place().data([("a", "1"), ("a", "2")])
        }
        #expect(throws: CryptoError.self) { try Place().data([("", "1")]) }
        #expect(throws: CryptoError.self) { try Place().data([("a", String(repeating: "v", count: 8192))]) }
        #expect(throws: CryptoError.self) { try Place().data((0..<33).map { ("k\($0)", "v") }) }
    }

    @Test("Spellings that Unicode calls equal are different contexts")
    func unicode() throws {
        let composed = try Place().data([("caf\u{E9}", "x")])
        let decomposed = try Place().data([("cafe\u{301}", "x")])
        let both = try Place().data([("caf\u{E9}", "x"), ("cafe\u{301}", "x")])
        #expect(Set([composed.encoded, decomposed.encoded, both.encoded]).count == 3)
    }

    @Test("The canonical bytes of the associated data are fixed")
    func golden() throws {
        let place = try Place().data([("b", "2"), ("a", "")])
        let expected: [UInt8] =
            [1, 0, 3, 9, 8, 7, 0, 2] + Array("eu".utf8) + [0, 4] + Array("acme".utf8) + [0, 16]
            + [UInt8](repeating: 3, count: 16) + [0, 0, 0, 4, 0, 0, 0, 0, 0, 7] + Array("message".utf8)
            + [0, 2, 0, 1, 97, 0, 0, 0, 1, 98, 0, 1, 50]
        #expect(place.encoded == expected)
    }
}
