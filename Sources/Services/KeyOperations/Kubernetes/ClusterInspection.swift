package import KeyModel
import Sovereignty

/// What an inspection of a cluster's etcd, or of a snapshot, has found of one key.
package struct ClusterInspection: Hashable, Sendable {
    /// The most counts that a caller may send.
    private static let maximumCounts = 10_000
    /// The most counts of a record that keep the name of their resource.
    private static let namedCounts = 32
    /// A plural of 63 bytes, a dot, and a group of 253.
    private static let longestResource = 317

    package var isLive = false
    /// When it began by a node's clock, in milliseconds since 1970.
    package var beganAt: Int64 = 0
    /// The key's primary version at that time, if the caller knew the key then.
    package var primaryAtBegin: KeyVersionNumber?
    package var counts: [KubernetesRecord.Count] = []
    package var origin: [UInt8] = []

    package init() {}

    func check() throws(KMSError) {
        guard (1...Milliseconds.latest).contains(beganAt) else {
            throw KMSError(.invalidRequest, "a record requires the time at which its inspection began")
        }
        guard counts.count <= Self.maximumCounts else {
            throw KMSError(.invalidRequest, "a record has at most \(Self.maximumCounts) counts: add up some resources")
        }
        guard counts.allSatisfy({ $0.objects > 0 && $0.version >= .first }) else {
            throw KMSError(.invalidRequest, "each count requires a version, and at least one object")
        }
        guard origin.count <= KubernetesRecord.longestOrigin else {
            throw KMSError(.invalidRequest, "a record's origin has at most \(KubernetesRecord.longestOrigin) bytes")
        }
        guard isLive || !counts.isEmpty else {
            throw KMSError(.invalidRequest, "a snapshot without objects under the key needs no record")
        }
    }

    /// `now` is in milliseconds since 1970.
    func record(of cluster: String, for key: Key, revision: UInt64, now: Int64) -> KubernetesRecord {
        let neededFrom = min(primaryAtBegin ?? key.primary, key.primary(at: beganAt))
        var record = KubernetesRecord(
            cluster: cluster, revision: revision, inspectedAt: min(beganAt, now), neededFrom: isLive ? neededFrom : nil,
            counts: Self.summed(counts, naming: Self.namedCounts))
        record.origin = origin
        return record
    }

    /// Adds up equal rows. Only the `limit` largest keep their resource's name, and every version stays.
    static func summed(_ counts: [KubernetesRecord.Count], naming limit: Int) -> [KubernetesRecord.Count] {
        var rows = merged(counts).sorted { $0.objects > $1.objects }
        for place in rows.indices {
            let keepsName = place < limit && NameRules.isPrintable(rows[place].resource, 1...longestResource)
            if !keepsName { rows[place].resource = "" }
        }
        return merged(rows)
    }

    private static func merged(_ counts: [KubernetesRecord.Count]) -> [KubernetesRecord.Count] {
        var rows: [KubernetesRecord.Count] = []
        for count in counts.sorted(by: { ($0.version, $0.resource) < ($1.version, $1.resource) }) {
            guard let last = rows.last, last.version == count.version, last.resource == count.resource else {
                rows.append(count)
                continue
            }
            rows[rows.count - 1].objects += min(count.objects, ~last.objects)
        }
        return rows
    }
}

extension Key {
    /// The version that was primary just before this time, or the first one of a younger key.
    fileprivate func primary(at time: Int64) -> KeyVersionNumber {
        versions.last { $0.number <= primary && $0.madeAs == nil && $0.activatedAt ?? .max < time }?.number ?? .first
    }
}
