import Bytes
import Crypto
import Glibc

/// What the metrics of one API server say about encryption.
package struct ServerMetrics {
    /// One kind of access to the stored objects of a resource.
    struct Transformation: Hashable {
        /// Nil before Kubernetes 1.32.
        let resource: String?
        let isWrite: Bool
        let succeeded: Bool
        /// The beginning of the stored value, such as `k8s:enc:kms:v2:claviger:`.
        let prefix: String
    }

    /// A KMS provider with the hash of a `key_id`.
    struct ProviderKey: Hashable {
        let provider: String
        let keyHash: String
    }

    private static let statusFamily = "apiserver_envelope_encryption_key_id_hash_status_last_timestamp_seconds"
    private static let useFamily = "apiserver_envelope_encryption_key_id_hash_total"
    private static let transformationFamily = "apiserver_storage_transformation_operations_total"
    private static let startFamily = "process_start_time_seconds"
    private static let manifestFamily = "apiserver_manifest_admission_config_controller_last_config_info"
    private static let families = [statusFamily, useFamily, transformationFamily, startFamily, manifestFamily]
    /// A provider is asked every minute. One that was not asked for longer has left the configuration, or has failed.
    private static let statusLifetime = 300.0

    /// The hash of the name of the server's identity lease. Empty if the server has no KMS v2 provider.
    private(set) var identityHash = ""
    private(set) var startTime = 0.0
    /// When each plugin last reported each `key_id`.
    private(set) var statusTimes: [ProviderKey: Double] = [:]
    private(set) var writes: [ProviderKey: Double] = [:]
    private(set) var transformations: [Transformation: Double] = [:]
    /// Whether the server reads mutating webhooks or policies from files. The API does not list those.
    private(set) var hasUnlistedMutations = false

    /// Reads Prometheus's text format. Nil if a sample that matters is malformed.
    package init?(parsing text: [UInt8]) {
        for family in Self.families {
            for line in Self.lines(of: family, in: text) {
                guard let sample = Sample(line) else { return nil }
                add(sample, of: family)
            }
        }
    }

    /// The form in which the metrics show a `key_id` or the name of a lease.
    static func hash(_ text: String) -> String { "sha256:" + Hexadecimal.encode(SHA256.hash(data: Array(text.utf8))) }

    /// The hash of the `key_id` that each provider's plugin has reported last.
    var reportedKeys: [String: String] {
        let newest = statusTimes.values.max() ?? 0
        let recent = statusTimes.filter { newest - $0.value <= Self.statusLifetime }.sorted { $0.value < $1.value }
        return Dictionary(recent.map { ($0.key.provider, $0.key.keyHash) }, uniquingKeysWith: { _, later in later })
    }

    private mutating func add(_ sample: Sample, of family: String) {
        let labels = sample.labels
        let key = ProviderKey(provider: labels["provider_name"] ?? "", keyHash: labels["key_id_hash"] ?? "")
        let isWrite = labels["transformation_type"] == "to_storage"
        switch family {
        case Self.statusFamily:
            identityHash = labels["apiserver_id_hash"] ?? ""
            statusTimes[key] = sample.value
        case Self.useFamily:
            if isWrite { writes[key] = sample.value }
        case Self.transformationFamily:
            let transformation = Transformation(
                resource: labels["resource"], isWrite: isWrite, succeeded: labels["status"] == "OK",
                prefix: labels["transformer_prefix"] ?? "")
            transformations[transformation, default: 0] += sample.value
        case Self.manifestFamily:
            if labels["plugin"]?.hasPrefix("Mutating") == true { hasUnlistedMutations = true }
        default: startTime = sample.value
        }
    }

    /// The rest of each line that begins with the name. The text has megabytes, of which a few lines matter.
    private static func lines(of family: String, in text: [UInt8]) -> [ArraySlice<UInt8>] {
        let name = Array(family.utf8)
        let lineFeed = UInt8(ascii: "\n")
        var lines: [ArraySlice<UInt8>] = []
        text.withUnsafeBytes { bytes in
            guard let base = bytes.baseAddress else { return }
            var start = 0
            while start < bytes.count {
                let found = memchr(base + start, Int32(lineFeed), bytes.count - start)
                let end = found.map { UnsafeRawPointer($0) - base } ?? bytes.count
                if end - start > name.count, memcmp(base + start, name, name.count) == 0,
                    "{ ".utf8.contains(text[start + name.count])
                {
                    lines.append(text[(start + name.count)..<end])
                }
                start = end + 1
            }
        }
        return lines
    }
}

/// The labels and the value of one line of metrics.
private struct Sample {
    private(set) var labels: [String: String] = [:]
    let value: Double

    init?(_ line: ArraySlice<UInt8>) {
        var rest = line
        if rest.popFirst() == UInt8(ascii: "{") {
            while rest.first != UInt8(ascii: "}") {
                let name = rest.prefix { $0 != UInt8(ascii: "=") }
                rest = rest.dropFirst(name.count + 1)
                guard let text = Self.takeQuoted(from: &rest) else { return nil }
                labels[String(decoding: name, as: UTF8.self)] = text
                if rest.first == UInt8(ascii: ",") { rest.removeFirst() }
            }
            rest.removeFirst()
        }
        guard let word = rest.split(separator: UInt8(ascii: " ")).first,
            let number = Double(String(decoding: word, as: UTF8.self)), number.isFinite
        else { return nil }
        value = number
    }

    private static func takeQuoted(from rest: inout ArraySlice<UInt8>) -> String? {
        guard rest.popFirst() == UInt8(ascii: "\"") else { return nil }
        var text: [UInt8] = []
        while let byte = rest.popFirst() {
            if byte == UInt8(ascii: "\"") { return String(decoding: text, as: UTF8.self) }
            if byte == UInt8(ascii: "\\"), let escaped = rest.popFirst() {
                text.append(escaped == UInt8(ascii: "n") ? UInt8(ascii: "\n") : escaped)
            } else {
                text.append(byte)
            }
        }
        return nil
    }
}
