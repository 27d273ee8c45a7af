import KeyModel
import KeyReplication
import Raft
import Storage
import Testing

/// A view's indexes against plain lists of keys.
@Suite struct KeyIndexTests {
    /// Rows in the order of their keys, found by bisection.
    private struct SortedTable: TableReader {
        var all: [TableRow]

        func value(for key: [UInt8]) -> [UInt8]? { all.first { $0.key == key }?.value }

        func rows(withPrefix prefix: [UInt8], after: [UInt8]?, limit: Int) -> [TableRow] {
            let start = partition(count: all.count) { after?.lexicographicallyPrecedes(all[$0].key) == false }
            return all[start...].prefix(limit).filter { $0.key.starts(with: prefix) }
        }
    }

    private static func key(_ number: Int, _ name: String) throws -> Key {
        let version = KeyVersion(
            number: .first, state: .active, wrapped: ReplicaFixture.wrap(.tenantKey(.first)), createdAt: 1)
        return Key(
            id: KeyID(high: 1, low: UInt64(number)), name: try KeyName(parsing: name), algorithm: .aes256, createdAt: 1,
            versions: [version])
    }

    private static func row(_ key: Key) -> TableRow { TableRow(key: [0x13] + key.id.bytes, value: key.bytes) }

    private static func loaded(_ rows: [TableRow]) -> KeyView {
        let view = KeyView()
        view.load(SortedTable(all: rows), at: .zero)
        return view
    }

    private static func write(_ keys: some Sequence<Key>, to view: KeyView) {
        var changes = TableChanges()
        changes.writes = keys.map(row).map { TableWrite(key: $0.key, value: $0.value) }
        view.update(changes, at: .zero)
    }

    @Test("Loaded and added keys are listed in the order of their names, by any prefix")
    func order() throws {
        // A dash sorts before a slash, yet tenant `a` before `a-b`. Long names differ only behind many words.
        let tenants = ["a", "a-b", "a0", "ab", String(repeating: "t", count: 63)]
        let stems = ["", "k", "k-", "k.", String(repeating: "k", count: 124)]
        let keys = try (0..<2000).map { try Self.key($0, "eu/\(tenants[$0 % 5])/\(stems[$0 / 5 % 5])\($0 * 7 % 2003)") }
        let view = Self.loaded(keys[..<700].map(Self.row))
        Self.write(keys[700...], to: view)
        let sorted = keys.sorted { $0.name < $1.name }
        #expect(view.damage == nil && view.image().keys == sorted)
        for prefix in ["e", "eu/a", "eu/a/", "eu/a-b/k.", "eu/a/k1", "eu/ab/\(stems[4])1", "eu/b", "us", "eu\u{1}"] {
            let matching = sorted.filter { $0.name.description.hasPrefix(prefix) }
            for after in [nil, sorted[0].name, sorted[511].name, sorted[1999].name, try KeyName(parsing: "eu/a/k0")] {
                let expected = matching.filter { key in after.map { $0 < key.name } ?? true }.prefix(600)
                #expect(view.keys(withPrefix: prefix, after: after, limit: 600).map(\.key) == Array(expected))
            }
        }
        #expect(view.keys(of: try TenantName("a"), after: nil, limit: 999).map(\.key) == Array(sorted[..<400]))
    }

    @Test("Keys that share a place in the cache are told apart, and an image keeps what it saw")
    func beyondTheCache() throws {
        let keys = try (0..<32_800).map { try Self.key($0, "eu/acme/k\($0 + 100_000)") }
        let view = Self.loaded(keys[..<32_790].map(Self.row))
        let image = view.image()
        var changed = [keys[3], keys[32_768 + 3], keys[32_768 + 4]]
        for place in changed.indices { changed[place].isEnabled = false }
        Self.write(changed + keys[32_790...], to: view)
        for key in changed + [keys[4], keys[22], keys[32_790], keys[32_767]] + changed {
            #expect(view.key(named: key.name)?.key == key && view.key(key.id)?.key == key)
            #expect(view.keys(withPrefix: key.name.description, limit: 2).map(\.key) == [key])
        }
        #expect(view.key(named: try KeyName(parsing: "eu/acme/k10000")) == nil)
        #expect(view.versionCount(under: .first, of: keys[0].tenant) == keys.count && view.keyCount == keys.count)
        #expect(image.keys == Array(keys[..<32_790]))
    }

    @Test("Deadlines and pending versions follow the keys")
    func deadlines() throws {
        var keys = try (0..<1200).map { try Self.key($0, "eu/acme/k\($0)") }
        for place in keys.indices {
            keys[place].versions[0].state = .pendingDestruction(deadline: Int64(place % 2), compromised: false)
            keys[place].versions[0].destruction = Destruction(unusableSince: 0)
            keys[place].versions[0].destruction?.dueElapsed = Int64(2000 - place)
        }
        let view = Self.loaded(keys.map(Self.row))
        #expect(view.versionsPendingDestruction == 1200 && view.dueKeys(now: 1, elapsed: 800, limit: 9).isEmpty)
        #expect(view.dueKeys(now: 0, elapsed: 804, limit: 9) == [keys[1198], keys[1196]])
        #expect(view.dueKeys(now: 1, elapsed: 2000, limit: 2) == [keys[1199], keys[1198]])
        for place in keys.indices.dropFirst() { keys[place].versions[0].state = .destroyed }
        keys[5].versions.append(KeyVersion(number: .init(2), state: .preActive, wrapped: nil, createdAt: 1))
        Self.write(keys, to: view)
        #expect(view.keysWithDeadline == [keys[0]] && view.versionsPendingDestruction == 1)
        #expect(view.pendingKeys == [keys[5]])
        (keys[0].versions[0].state, keys[5].primary) = (.destroyed, .init(2))
        Self.write([keys[0], keys[5]], to: view)
        #expect(!view.hasDeadlines && view.pendingKeys.isEmpty)
    }

    @Test("A load finds a damaged key, and the rows behind the index of names")
    func load() throws {
        let (key, twin) = (try Self.key(1, "eu/acme/k"), try Self.key(2, "eu/acme/k"))
        var damaged = Self.row(key)
        damaged.value += [0x78, 1]
        #expect(Self.loaded([damaged]).damage != nil && Self.loaded([damaged]).key(key.id) == nil)
        #expect(Self.loaded([key, twin].map(Self.row)).damage != nil)
        let names = (0..<3000).map { TableRow(key: [0x14] + KeyID(high: .max, low: $0).bytes, value: []) }
        let usage = KeyUsage(key: key.id, totals: [.init(version: .first, uses: 7)])
        let view = Self.loaded([Self.row(key)] + names + [TableRow(key: [0x17] + key.id.bytes, value: usage.bytes)])
        #expect(view.damage == nil && view.usage(of: key.id) == usage && view.image().usage == [key.id: usage])
    }
}
