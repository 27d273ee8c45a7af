import HTTPClient

/// Has the API server write the objects of one resource again.
///
/// It sends each object an empty patch. The API server applies that to the object as it is now, and stores the result
/// only if the object is unchanged meanwhile and has another `key_id` or provider. So no concurrent change is lost, no
/// deleted object returns, and no field passes through this program.
struct ResourceRewriter {
    enum Outcome: Equatable {
        case rewritten, alreadyCurrent, deleted
        case failed(String)
    }

    /// The rest of the resource cannot be rewritten. Other resources can.
    struct Refusal: Error {
        let message: String
        var isForbidden = false
    }

    private static let maximumRestarts = 5

    let resource: APIResource
    private let client: APIClient
    private var pageSize = 500
    private var lastWritten: ObjectMetadata?
    private(set) var counts: RewriteReport.Counts
    private(set) var problems: [RewriteReport.Finding] = []
    /// The object whose patch shows the resource's provider.
    private(set) var probe: (object: ObjectMetadata, outcome: Outcome)?
    /// Whether the API server has accepted a patch in this run.
    private(set) var hasPatched = false

    init(_ resource: APIResource, client: APIClient) {
        self.resource = resource
        self.client = client
        counts = RewriteReport.Counts(resource: resource.name)
    }

    /// Has the API server read one object from etcd. Returns whether there is one.
    func readFirst() async throws -> Bool {
        guard let first = try await first() else { return false }
        let answer = try await client.send(.metadata(of: resource.path(of: first)))
        if answer.code == 403 { throw Self.forbidden(answer) }
        // Somebody may just have deleted the object.
        if answer.code == 404, let other = try await self.first() {
            _ = try await client.send(.metadata(of: resource.path(of: other)))
        }
        return true
    }

    mutating func patchFirst() async throws {
        guard let first = try await first() else { return }
        let outcome = try await patch(first)
        if hasPatched { probe = (first, outcome) }
    }

    /// Objects that are created meanwhile have the new version, so the pages need not be of one revision.
    mutating func rewriteAll(checkpoint: inout Checkpoint, tell: (RewriteEvent) -> Void) async throws {
        var position = Checkpoint.Position(counts: counts)
        if let saved = checkpoint.position(in: resource), let written = saved.lastWritten {
            if try await isUnchanged(written) {
                position = saved
                note(written)
            } else {
                tell(.notice("\(resource.name): beginning again, because etcd may have been restored since"))
            }
        }
        counts = position.counts
        var restarts = 0
        while !position.isFinished {
            guard let page = try await page(after: &position.next) else {
                restarts += 1
                guard restarts <= Self.maximumRestarts else {
                    throw Refusal(message: "its list expired \(restarts) times; raise --rate")
                }
                counts = RewriteReport.Counts(resource: resource.name)
                problems = []
                continue
            }
            let later = page.next == nil ? 0 : page.metadata.remainingItemCount.map(Int.init)
            let total = later.map { counts.total + page.objects.count + $0 }
            for object in page.objects {
                var outcome = try await patch(object)
                let wasProbe = probe?.outcome == .rewritten && probe?.object.fullName == object.fullName
                if wasProbe, outcome == .alreadyCurrent { outcome = .rewritten }
                count(outcome, of: object)
                tell(.progress(resource: resource.name, done: counts.total, total: total))
            }
            position = Checkpoint.Position(
                counts: counts, next: page.next, isFinished: page.next == nil, lastWritten: lastWritten)
            // A later run must come to the failed objects again.
            if counts.failed == 0 { try checkpoint.advance(to: position) }
        }
    }

    /// The names of all objects.
    mutating func names() async throws -> [String] {
        var names: [String] = []
        var token: String?
        repeat {
            guard let page = try await page(after: &token) else { throw Refusal(message: "its list has expired") }
            names += page.objects.map(\.name)
            token = page.next
        } while token != nil
        return names
    }

    private func isUnchanged(_ object: ObjectMetadata) async throws -> Bool {
        let answer = try await client.send(.metadata(of: resource.path(of: object)))
        let present: APIObject? = try? answer.decoded(as: "the object")
        return present.map { $0.metadata.resourceVersion == object.resourceVersion } ?? false
    }

    /// Keeps the object with the latest revision of etcd, which is what a `resourceVersion` is.
    private mutating func note(_ object: ObjectMetadata) {
        let revisions = [lastWritten, object].map { $0?.resourceVersion.flatMap { UInt64($0) } ?? 0 }
        if revisions[0] <= revisions[1] { lastWritten = object }
    }

    private func first() async throws -> ObjectMetadata? {
        try Self.page(in: await client.send(.metadata(of: "\(resource.path)?limit=1", isList: true))).objects.first
    }

    /// Returns nil, and clears the token, if the list must begin again.
    private mutating func page(after token: inout String?) async throws -> ObjectPage? {
        var isTokenFresh = false
        while true {
            let query = "?limit=\(pageSize)" + (token.map { "&continue=\(APIRequest.escaped($0))" } ?? "")
            let answer: HTTPAnswer
            do {
                answer = try await client.send(.metadata(of: resource.path + query, isList: true))
            } catch HTTPFailure.tooLarge {
                guard pageSize > 1 else { throw Refusal(message: "a page of its list has more than 128 MiB") }
                pageSize = max(1, pageSize / 8)
                continue
            }
            guard token != nil, answer.code == 410 || answer.code == 400 else { return try Self.page(in: answer) }
            // After a compaction, the refusal has a token that continues at the same object in the present revision.
            token = isTokenFresh ? nil : answer.status?.metadata?.continue.flatMap { $0.isEmpty ? nil : $0 }
            guard token != nil else { return nil }
            isTokenFresh = true
        }
    }

    private static func page(in answer: HTTPAnswer) throws(Refusal) -> ObjectPage {
        if answer.code == 403 { throw forbidden(answer) }
        do {
            return try answer.decoded(as: "its list")
        } catch {
            let advice = ". One object that cannot be decrypted fails the list, and the API server's log names it"
            throw Refusal(message: error.description + (answer.code == 500 ? advice : ""))
        }
    }

    private mutating func patch(_ object: ObjectMetadata) async throws -> Outcome {
        let path = resource.path(of: object)
        let answer = try await client.send(.metadata(of: path, isPatch: true))
        if let patched: APIObject = try? answer.decoded(as: "the object") {
            hasPatched = true
            note(patched.metadata)
            return patched.metadata.resourceVersion == object.resourceVersion ? .alreadyCurrent : .rewritten
        }
        if answer.code == 403, answer.status?.message?.contains("cannot patch resource") == true {
            throw Self.forbidden(answer)
        }
        guard answer.code == 404 else { return .failed(answer.refusal) }
        // The patch of an object that has outlived its namespace also ends with 404.
        let second = try await client.send(.metadata(of: path))
        if second.code == 404, second.status?.details?.name == object.name { return .deleted }
        let present: APIObject? = try? second.decoded(as: "the object")
        let wasCreatedAgain = present.map { $0.metadata.resourceVersion != object.resourceVersion } ?? false
        return wasCreatedAgain ? .rewritten : .failed(answer.refusal)
    }

    private mutating func count(_ outcome: Outcome, of object: ObjectMetadata) {
        switch outcome {
        case .rewritten: counts.rewritten += 1
        case .alreadyCurrent: counts.alreadyCurrent += 1
        case .deleted: counts.deleted += 1
        case .failed(let message):
            counts.failed += 1
            guard problems.count < RewriteReport.namedFailures else { return }
            problems.append(RewriteReport.Finding(resource: resource.name, object: object.fullName, message: message))
        }
    }

    private static func forbidden(_ answer: HTTPAnswer) -> Refusal {
        Refusal(message: "\(answer.refusal). The rewrite requires get, list and patch", isForbidden: true)
    }
}
