import Compliance
import Foundation
import KeyModel
import Testing

/// A placement that is as it was declared.
enum Sample {
    static let now: Int64 = 1_800_000_000_000
    static let day = Milliseconds.day
    static let shop = "spiffe://example.org/workload/shop"

    static func holder(_ number: UInt64, in region: String, under law: String = "EU") -> Holder {
        Holder(replica: number, node: "node-\(number)", region: region, jurisdictions: [law], sealingKey: [])
    }

    static func state() throws -> PlacementState {
        let regions = ["a", "b", "c", "us"].map {
            Region(name: $0, cloud: "aws", jurisdictions: [$0 == "us" ? "US" : "EU"])
        }
        let rule = Placement(name: try PlacementName("eu"), allowedJurisdictions: ["EU"])
        var state = PlacementState(PlacementRecord(placement: rule, regions: regions))
        state.holders = [holder(1, in: "a"), holder(2, in: "b"), holder(3, in: "c")]
        let receipts = state.holders.map { EpochReceipt(replica: $0.replica, region: $0.region, digest: []) }
        state.epochs = [
            Epoch(
                number: .first, state: .active, keyCheckValue: [], receipts: receipts, createdAt: 1,
                activatedAt: now - day)
        ]
        state.backup.destinations = [.init(location: "/mnt/eu", jurisdictions: ["EU"], signedBy: "ann", signedAt: 1)]
        (state.backup.interval, state.backup.lastBackupAt) = (day, now - day)
        var escrow = EpochEscrow(checkValue: [], epoch: .first)
        (escrow.lastBackupAt, escrow.wipeAfter, escrow.locations) = (now - day, now - day, ["/mnt/eu"])
        escrow.shares = [ShareWipe(custodian: "cleo")]
        state.escrows = [escrow]
        return state
    }

    static func key(_ name: String, _ number: UInt64, _ algorithm: Algorithm = .aes256, days: Int64 = 0) throws -> Key {
        let made = now - days * day
        return Key(
            id: KeyID(high: 0, low: number), name: try KeyName(parsing: "eu/\(name)"), algorithm: algorithm,
            createdAt: made,
            versions: [KeyVersion(number: .first, state: .active, wrapped: nil, createdAt: made, activatedAt: made)])
    }

    static func source() throws -> ReportSource {
        var source = ReportSource(try state(), now: now)
        let keys = [try key("acme/new", 1), try key("acme/old", 2, days: 400), try key("zed/rsa", 3, .rsa2048)]
        source.keys = ReportedKeys(keys)
        let callers = ["b", "a"].map { KeyUsage.Caller(version: .first, principal: shop, region: $0, lastUsed: now) }
        let usage = KeyUsage(key: keys[1].id, callers: callers)
        source.usage = { $0 == usage.key ? usage : nil }
        return source
    }
}

extension ReportedKeys {
    /// Reads or changes one key of a sample.
    subscript(position: Int) -> Key {
        get { Array(self)[position] }
        set {
            var keys = Array(self)
            keys[position] = newValue
            self = ReportedKeys(keys)
        }
    }
}

extension Report {
    /// One column of a table, read back from JSON, with lists joined by spaces.
    func column(_ name: String, of table: String) throws -> [String] {
        let object = try JSONSerialization.jsonObject(with: Data(try document(as: .json))) as? [String: Any]
        return try #require(object?[table] as? [[String: Any]]).map { row in
            let value = try #require(row[name])
            return (value as? [String])?.joined(separator: " ") ?? "\(value)"
        }
    }
}
