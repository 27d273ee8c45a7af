package import Addressing
import EtcdAPI
import FoundationEssentials
package import Transport

extension Inventory {
    private static let attempts = 3
    private static let firstPageSize = 16
    private static let largestPageSize = 500
    private static let plannedPageBytes = 4 << 20

    /// Counts the objects of running etcd clusters, each at one revision.
    ///
    /// - Parameter clusters: the members of each etcd cluster.
    package mutating func add(clusters: [[WebURL]], credentials: TLSCredentials) async throws -> [InspectedSource] {
        var sources: [InspectedSource] = []
        var names: [UInt64: String] = [:]
        for members in clusters {
            let connection = try EtcdConnection(members: members, credentials: credentials)
            do {
                let id = try await connection.clusterID()
                if let earlier = names.updateValue(connection.name, forKey: id) {
                    throw InspectionFailure(
                        "\(earlier) and \(connection.name) have the same cluster ID, so objects would count twice; "
                            + "separate the members of one etcd cluster with commas")
                }
                sources.append(try await add(cluster: connection))
                if mainEtcdID == nil, hasNamespaces { mainEtcdID = id }
                await connection.close()
            } catch {
                await connection.close()
                throw error
            }
        }
        return sources
    }

    /// Begins again if etcd compacts the revision that is being read. API servers ask for that every five minutes.
    private mutating func add(cluster connection: EtcdConnection) async throws -> InspectedSource {
        for _ in 0..<Self.attempts {
            var attempt = self
            do {
                let revision = try await attempt.addPages(from: connection)
                let count = attempt.objectCount - objectCount
                guard count > 0 else { throw nothingFound(in: connection.name) }
                self = attempt
                return InspectedSource(name: connection.name, revision: revision, objects: count)
            } catch EtcdConnection.Obstacle.compacted {
                continue
            }
        }
        throw InspectionFailure(
            "\(connection.name) compacted its history during each of \(Self.attempts) attempts to read it; run the "
                + "command closer to etcd, or inspect a snapshot")
    }

    /// Returns the revision that was read.
    private mutating func addPages(from connection: EtcdConnection) async throws -> Int64 {
        var request = Etcdserverpb_RangeRequest()
        request.key = prefix.start
        request.rangeEnd = prefix.end
        request.limit = Int64(Self.firstPageSize)
        while true {
            let page: Etcdserverpb_RangeResponse
            do {
                page = try await connection.range(request)
            } catch EtcdConnection.Obstacle.tooLarge {
                guard request.limit > 1 else {
                    throw InspectionFailure("\(connection.name) has a value of more than 32 MiB; inspect a snapshot")
                }
                request.limit = max(1, request.limit / 8)
                continue
            }
            if request.revision == 0 { request.revision = page.header.revision }
            for pair in page.kvs {
                guard prefix.contains(pair.key), !pair.key.lexicographicallyPrecedes(request.key) else {
                    throw InspectionFailure("\(connection.name) returns keys that were not asked for; is it etcd?")
                }
                try add(key: pair.key, value: pair.value)
                request.key = pair.key + [0]
            }
            guard page.more else { return request.revision }
            guard !page.kvs.isEmpty else {
                throw InspectionFailure("\(connection.name) announces more keys, but returns none; is it etcd?")
            }
            let averageBytes = page.kvs.reduce(0) { $0 + $1.value.count } / page.kvs.count + 1
            let fitting = max(1, Self.plannedPageBytes / averageBytes)
            request.limit = Int64(min(fitting, 2 * page.kvs.count, Self.largestPageSize))
        }
    }
}
