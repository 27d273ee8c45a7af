import Audit
import Glibc
import TraceContext

/// Records of Encrypt calls that are spread evenly over past days. The keys take turns, so the records of one key lie
/// as far apart as they can.
struct SyntheticLog {
    static let action = "encrypt"
    static let hour: Int64 = 3_600_000
    private static let batchSize = 10_000

    let count: Int
    let keys: Int
    let days: Int
    let placement: String
    /// The time of the first record in milliseconds since 1970. It is a whole hour.
    let start: Int64

    /// The last record is at least an hour older than `now`.
    init(count: Int, keys: Int, days: Int, placement: String, now: Int64) {
        self.count = count
        self.keys = keys
        self.days = days
        self.placement = placement
        start = (now / Self.hour - 1 - 24 * Int64(days)) * Self.hour
    }

    func time(of number: Int) -> Int64 { start + Int64(number) * (Int64(days) * 24 * Self.hour) / Int64(count) }
    func key(of number: Int) -> String { "key-\(number % keys)" }
    func tenant(of number: Int) -> String { "tenant-\(number % keys % 100)" }
    func requestID(of number: Int) -> String { "request-\(number)" }

    func traceID(of number: Int) -> String {
        let digits = String(number + 1, radix: 16)
        return String(repeating: "0", count: 32 - digits.count) + digits
    }

    /// Continues the log of a stopped node with the node's own writer, in one file for each day.
    func append(to directory: String, node: String, region: String) async throws {
        let log = try AuditLog(AuditConfiguration(directory: directory, node: node, region: region))
        defer { log.close() }
        let archive = AuditArchive(directory: directory)
        for day in 0..<days {
            let end = count * (day + 1) / days
            for first in stride(from: count * day / days, to: end, by: Self.batchSize) {
                let numbers = first..<min(end, first + Self.batchSize)
                _ = try await log.append(numbers.map { record($0, node: node, region: region) })
            }
            if day + 1 < days { log.closeFile(beginningWith: try archive.firstOfOpenFile()) }
        }
    }

    private func record(_ number: Int, node: String, region: String) -> AuditRecord {
        var record = AuditRecord(
            time: time(of: number) * 1_000_000, action: Self.action, decision: .allow, outcome: .done, node: node,
            region: region)
        record.requestID = requestID(of: number)
        record.traceParent = TraceParent("00-\(traceID(of: number))-00f067aa0ba902b7-01")
        record.principal = "spiffe://claviger.local/workload/\(tenant(of: number))"
        record.authentication = "mtls"
        record.source = "127.0.0.1:40000"
        record.door = "native"
        record.placement = placement
        record.tenant = tenant(of: number)
        record.keyName = key(of: number)
        record.keyID = [UInt8](repeating: UInt8(truncatingIfNeeded: number % keys), count: 16)
        record.keyVersion = 1
        record.rules = ["bench/bench"]
        record.bytesIn = 32
        record.freshnessMilliseconds = 10
        return record
    }

    /// The bytes of the files in a directory whose names end in this.
    static func bytes(in directory: String, endingIn suffix: String) -> Int {
        var found = glob_t()
        defer { globfree(&found) }
        guard glob("\(directory)/*\(suffix)", 0, nil, &found) == 0 else { return 0 }
        var total = 0
        for position in 0..<Int(found.gl_pathc) {
            var facts = stat()
            if let path = found.gl_pathv[position], stat(path, &facts) == 0 { total += Int(facts.st_size) }
        }
        return total
    }
}
