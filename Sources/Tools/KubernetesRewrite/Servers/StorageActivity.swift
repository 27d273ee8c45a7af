import YAMLGuard

/// What the API servers have read from etcd and written to it between two surveys, according to their counters.
///
/// A patch that changes nothing succeeds for any resource. Only this shows whether the key has encrypted the result.
struct StorageActivity {
    /// Which provider encrypts a resource.
    enum Verdict: Equatable {
        case targetKey
        /// The prefix of another provider, or `identity`.
        case other(String)
        /// No server has counted an access, so the EncryptionConfiguration does not list the resource.
        case notEncrypted
        /// The servers do not count by resource.
        case unknown

        /// Completes a sentence about the resource. Nil unless it is certain that the key does not encrypt it.
        var objection: String? {
            switch self {
            case .targetKey, .unknown: nil
            case .other(let provider): "the API server writes it with the provider \(Excerpt.of(provider))"
            case .notEncrypted: "the EncryptionConfiguration does not list it"
            }
        }
    }

    private struct Access {
        let process: ObservedServer.Process
        let transformation: ServerMetrics.Transformation
        /// Whether the provider is that of one of the keys.
        let isOfTarget: Bool
    }

    private let survey: ServerSurvey
    private var accesses: [Access] = []
    /// Whether a server has written with another version of the keys.
    private(set) var hasOtherVersionWritten = false
    let countsByResource: Bool

    init(from earlier: ServerSurvey, to later: ServerSurvey, keys: [TargetKey]) {
        survey = later
        countsByResource = later.servers.allSatisfy {
            $0.metrics.transformations.keys.allSatisfy { $0.resource != nil }
        }
        for server in later.servers {
            let before = earlier.servers.first { $0.process == server.process }?.metrics
            let prefixes = server.providers(of: keys).map { "k8s:enc:kms:v2:\($0):" }
            for (transformation, count) in server.metrics.transformations
            where count > before?.transformations[transformation] ?? 0 {
                let isOfTarget = prefixes.contains(transformation.prefix)
                accesses.append(Access(process: server.process, transformation: transformation, isOfTarget: isOfTarget))
            }
            for (use, count) in server.metrics.writes where count > before?.writes[use] ?? 0 {
                let isOther = keys.contains { $0.versions[use.keyHash] ?? $0.version != $0.version }
                if isOther { hasOtherVersionWritten = true }
            }
        }
    }

    /// Whether a provider was asked to decrypt or encrypt an object of the resource.
    func hasTransformed(_ resource: APIResource) -> Bool {
        accesses.contains { $0.transformation.resource == resource.name }
    }

    /// Requires that an object of the resource was patched. The API server has then either written it with the first
    /// provider, or found that this provider had written it.
    func verdict(on resource: APIResource) -> Verdict { verdict(on: resource, by: accesses) }

    /// Describes a server that does not write the resource with the key although another does, as happens while the
    /// EncryptionConfiguration is being changed.
    func disagreement(about resource: APIResource) -> String? {
        let verdicts = survey.servers.filter { $0.probed.contains(resource.name) }.map { server in
            (server: server, verdict: verdict(on: resource, by: accesses.filter { $0.process == server.process }))
        }
        guard verdicts.contains(where: { $0.verdict == .targetKey }) else { return nil }
        return verdicts.compactMap { server, verdict in
            verdict.objection.map { "the API servers differ: on \(survey.name(of: server)), \($0)" }
        }.min()
    }

    private func verdict(on resource: APIResource, by accesses: [Access]) -> Verdict {
        guard countsByResource else { return .unknown }
        let own = accesses.filter { $0.transformation.resource == resource.name && $0.transformation.succeeded }
        let writes = own.filter(\.transformation.isWrite)
        let isTarget = writes.isEmpty ? own.contains(where: \.isOfTarget) : writes.allSatisfy(\.isOfTarget)
        if isTarget { return .targetKey }
        let others = (writes.isEmpty ? own : writes).filter { !$0.isOfTarget }
        guard let prefix = others.map(\.transformation.prefix).max() else { return .notEncrypted }
        return .other(prefix.isEmpty ? "identity" : String(prefix.dropLast(prefix.hasSuffix(":") ? 1 : 0)))
    }
}
