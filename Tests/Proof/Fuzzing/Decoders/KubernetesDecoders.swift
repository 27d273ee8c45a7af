import Bytes
import Foundation
import KubernetesAPI
import KubernetesRelease
import KubernetesRewrite
import KubernetesStorage
import StrictJSON

/// What `claviger kubernetes inspect`, `rewrite` and `release` read from a cluster.
enum KubernetesDecoders {
    static let all = [value, snapshot, metrics, kubeconfig, pod, nodeReport]

    private struct Memory: RandomAccessBytes {
        let bytes: Data

        var size: Int { bytes.count }

        /// Traps beyond the end, because the reader must have checked that.
        func read(at offset: Int, count: Int) -> Data { bytes.subdata(in: offset..<offset + count) }
    }

    private static let pageSize = 512

    /// A value under version 3 of a key in the placement `eu`.
    private static let encrypted: [UInt8] = {
        var seed = Array("CLVG".utf8) + [1, 1, 0, 2] + Array("eu".utf8)
        seed += [UInt8](repeating: 7, count: 16) + [UInt8](bigEndian: UInt32(3))
        seed += [UInt8](repeating: 9, count: 65 + 16)
        let fields = [field(1, [1, 2, 3]), field(2, Array("clv1-0".utf8)), field(3, seed)]
        return Array("k8s:enc:kms:v2:claviger:".utf8) + fields.joined()
    }()

    private static let value = FuzzedDecoder(
        "etcd-value", from: "etcd",
        seeds: { [encrypted] + VaultDecoders.seeds("k8s:enc:aescbc:v1:one:x", "k8s:enc:kms:v1:old:x", "k8s\0x") },
        examine: { input in
            let protection = Protection(of: Data(input))
            guard (protection.key != nil) == (protection.provider == .claviger) else {
                throw FuzzFinding("the key and the provider disagree")
            }
            guard protection.provider != .identity || !input.starts(with: "k8s:enc:".utf8) else {
                throw FuzzFinding("an encrypted value counts as plaintext")
            }
            return protection.provider == .unparsable ? .refused : .accepted
        })

    private static let snapshot = FuzzedDecoder(
        "etcd-snapshot", from: "a snapshot file", seeds: { [database] },
        examine: { input in
            var inventory = Inventory(prefix: StoragePrefix("/registry"), nameLimit: 1)
            guard let source = try? inventory.add(snapshot: Memory(bytes: Data(input)), name: "input") else {
                return .refused
            }
            let total = inventory.groups.reduce(0) { $0 + $1.count }
            guard total == source.objects, (1...input.count / 32).contains(total) else {
                throw FuzzFinding("\(input.count) bytes have \(total) objects, and \(source.objects) are reported")
            }
            return .accepted
        })

    private static let metrics = FuzzedDecoder(
        "api-server-metrics", from: "an API server",
        seeds: {
            VaultDecoders.seeds(
                "apiserver_envelope_encryption_key_id_hash_total{key_id_hash=\"a\\\"b\",provider_name=\"c\"} 1\n"
                    + "# HELP other\nprocess_start_time_seconds 1.7e+09\n")
        },
        examine: { input in ServerMetrics(parsing: input) == nil ? .refused : .accepted })

    /// One object stands for both the StatefulSet and its pod.
    private static let pod = FuzzedDecoder(
        "pod", from: "an API server", shape: .text,
        seeds: {
            VaultDecoders.seeds(
                """
                {"metadata":{"uid":"u","generation":1,"labels":{"controller-revision-hash":"r"}},\
                "status":{"observedGeneration":1,"updateRevision":"r","podIP":"10.0.0.1",\
                "conditions":[{"type":"Ready","status":"True"}],\
                "containerStatuses":[{"name":"node","restartCount":2,"state":{"running":{}}}]}}
                """)
        },
        examine: { input in
            guard let object = try? JSON(parsing: input) else { return .refused }
            let pod = NodePod("eu-1", statefulSet: object, pod: object)
            guard case .absent = pod.state, pod.isReady else { return .accepted }
            throw FuzzFinding("a pod that is absent is ready")
        })

    private static let nodeReport = FuzzedDecoder(
        "node-report", from: "a node's metrics port", shape: .text,
        seeds: { VaultDecoders.seeds("claviger_sealed 0\nclaviger_group_term{group=\"2\"} 3\n") },
        examine: { input in
            let text = VaultDecoders.text(input)
            guard NodeReport(metrics: text, isReady: true, reasons: text).standing != .empty else {
                throw FuzzFinding("a node that is ready would restart without the doctor's leave")
            }
            return NodeReport(metrics: text, isReady: false, reasons: text).standing == .empty ? .refused : .accepted
        })

    private static let kubeconfig = FuzzedDecoder(
        "kubeconfig", from: "an operator's file",
        seeds: {
            VaultDecoders.seeds(
                "current-context: a\ncontexts: [{name: a, context: {cluster: b, user: c}}]\n"
                    + "clusters: [{name: b, cluster: {server: x}}]\nusers: [{name: c, user: {token: t, exec: null}}]\n")
        },
        // Finding the entries opens no file and starts no program.
        examine: { input in
            let entries = try? Kubeconfig([("input", VaultDecoders.text(input))]).entries(context: nil)
            return entries == nil ? .refused : .accepted
        })

    // MARK: - A bbolt file

    /// Two meta pages, the page of the buckets, and a branch with two leaves.
    private static var database: [UInt8] {
        let key = field(1, Array("/registry/secrets/a/b".utf8))
        let other = field(1, Array("/registry/secrets/a/c".utf8))
        let branch = [4, 5].flatMap { number(0, size: 8) + number($0, size: 8) }
        let pages = [
            meta(0), meta(1), leaf(2, flags: 1, [(Array("key".utf8), number(3, size: 8) + number(0, size: 8))]),
            page(3, flags: 1, count: 2, branch),
            leaf(4, flags: 0, [(revision(1), key + field(5, Array("{}".utf8))), (revision(2), other)]),
            leaf(5, flags: 0, [(revision(3), key + field(5, encrypted)), (revision(4) + Array("t".utf8), other)]),
        ]
        return Array(pages.joined())
    }

    private static func field(_ tag: UInt8, _ bytes: [UInt8]) -> [UInt8] {
        let length =
            bytes.count < 128 ? [UInt8(bytes.count)] : [UInt8(bytes.count % 128 + 128), UInt8(bytes.count / 128)]
        return [tag << 3 | 2] + length + bytes
    }

    private static func number(_ value: some BinaryInteger, size: Int) -> [UInt8] {
        Array([UInt8](bigEndian: UInt64(value)).reversed().prefix(size))
    }

    private static func revision(_ main: UInt64) -> [UInt8] {
        [UInt8](bigEndian: main) + Array("_".utf8) + number(0, size: 8)
    }

    private static func page(_ id: Int, flags: Int, count: Int, _ body: [UInt8]) -> [UInt8] {
        let parts = [number(id, size: 8), number(flags, size: 2), number(count, size: 2), number(0, size: 4), body]
        return parts.joined() + [UInt8](repeating: 0, count: pageSize - 16 - body.count)
    }

    private static func meta(_ id: Int) -> [UInt8] {
        let format = [0xED0C_DAED, 2, pageSize, 0].flatMap { number($0, size: 4) }
        let body = format + [2, 0, 0, 6, id].flatMap { number($0, size: 8) }
        let checksum = body.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
        return page(id, flags: 4, count: 0, body + number(checksum, size: 8))
    }

    private static func leaf(_ id: Int, flags: Int, _ entries: [(key: [UInt8], value: [UInt8])]) -> [UInt8] {
        var elements: [UInt8] = []
        var contents: [UInt8] = []
        for (index, entry) in entries.enumerated() {
            let distance = 16 * (entries.count - index) + contents.count
            elements += [flags, distance, entry.key.count, entry.value.count].flatMap { number($0, size: 4) }
            contents += entry.key + entry.value
        }
        return page(id, flags: 2, count: entries.count, elements + contents)
    }
}
