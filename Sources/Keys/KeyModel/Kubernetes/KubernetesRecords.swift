import Bytes
import Sovereignty

extension ResourceKindNumber {
    /// The kind `cluster-records`.
    package static let clusterRecords = ResourceKindNumber(30)
}

/// The records of all clusters that use one key. They share a resource, so that apply finds them by the key's id.
package struct KubernetesRecords: Hashable, Sendable {
    /// The most clusters of one key.
    package static let maximumClusters = 128
    /// The most clusters that one command overrides. Each scheduled version stores their names.
    package static let maximumOverrides = 16
    private static let format: UInt8 = 1

    /// By the cluster's name.
    package private(set) var all: [KubernetesRecord] = []

    package init() {}

    /// A body that cannot be read counts as one cluster that needs every version, until an operator forgets it.
    package init(stored resource: Resource?) {
        guard let resource else { return }
        let unreadable = KubernetesRecord(
            cluster: "unreadable-record", revision: 1, inspectedAt: 0, neededFrom: .first, counts: [])
        all = Self(body: resource.body)?.all ?? [unreadable]
    }

    /// The resource that has the records of a key.
    package static func id(of key: Key) -> ResourceID {
        ResourceID(kind: .clusterRecords, attachedTo: key.id, of: key.tenant)
    }

    /// Nil for a cluster without a record.
    package subscript(cluster: String) -> KubernetesRecord? { all.first { NameRules.same($0.cluster, cluster) } }

    /// Adds the record, or replaces the one of its cluster.
    package mutating func put(_ record: KubernetesRecord) {
        remove(record.cluster)
        all.insert(record, at: all.count { NameRules.precedes($0.cluster, record.cluster) })
    }

    /// Does nothing for a cluster without a record.
    package mutating func remove(_ cluster: String) { all.removeAll { NameRules.same($0.cluster, cluster) } }

    /// Whether any record keeps the version's scheduled destruction from happening.
    package func hold(_ version: KeyVersion) -> Bool { all.contains { $0.holds(version) } }
}

// MARK: - Stored form

extension KubernetesRecords {
    /// Nil for bytes that `body` cannot have made.
    package init?(body: [UInt8]) {
        var reader = ByteReader(body)
        guard reader.expect([Self.format]) else { return nil }
        while !reader.isAtEnd {
            guard let record = Self.record(from: &reader),
                all.last.map({ NameRules.precedes($0.cluster, record.cluster) }) ?? true
            else { return nil }
            all.append(record)
        }
    }

    package var body: [UInt8] {
        var bytes = [Self.format]
        for record in all {
            Self.append(record.cluster, to: &bytes)
            bytes.append(bigEndian: record.revision)
            bytes.append(bigEndian: record.inspectedAt)
            bytes.append(bigEndian: record.neededFrom?.rawValue ?? 0)
            bytes.append(bigEndian: UInt16(clamping: record.origin.count))
            bytes += record.origin
            bytes.append(bigEndian: UInt16(clamping: record.counts.count))
            for count in record.counts {
                Self.append(count.resource, to: &bytes)
                bytes.append(bigEndian: count.version.rawValue)
                bytes.append(bigEndian: count.objects)
            }
        }
        return bytes
    }

    private static func record(from reader: inout ByteReader<[UInt8]>) -> KubernetesRecord? {
        guard let cluster = text(from: &reader), (try? KubernetesRecord.validate(name: cluster)) != nil,
            let revision = reader.integer(UInt64.self), revision != 0,
            let inspectedAt = reader.integer(Int64.self), (0...Milliseconds.latest).contains(inspectedAt),
            let neededFrom = reader.integer(UInt32.self),
            let origin = reader.field(), origin.count <= KubernetesRecord.longestOrigin,
            let rows = reader.integer(UInt16.self)
        else { return nil }
        var counts: [KubernetesRecord.Count] = []
        for _ in 0..<rows {
            guard let resource = text(from: &reader), let version = reader.integer(UInt32.self),
                let objects = reader.integer(UInt64.self)
            else { return nil }
            counts.append(
                KubernetesRecord.Count(resource: resource, version: KeyVersionNumber(version), objects: objects))
        }
        var record = KubernetesRecord(
            cluster: cluster, revision: revision, inspectedAt: inspectedAt,
            neededFrom: neededFrom == 0 ? nil : KeyVersionNumber(neededFrom), counts: counts)
        record.origin = origin
        return record
    }

    private static func text(from reader: inout ByteReader<[UInt8]>) -> String? {
        guard let bytes = reader.field(), bytes.allSatisfy({ (0x20...0x7e).contains($0) }) else { return nil }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func append(_ text: String, to bytes: inout [UInt8]) {
        bytes.append(bigEndian: UInt16(clamping: text.utf8.count))
        bytes += text.utf8
    }
}
