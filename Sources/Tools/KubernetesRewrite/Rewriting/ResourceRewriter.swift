import HTTPClient
import KubernetesAPI
import YAMLGuard

/// Walks through the objects of one resource, has `ObjectWriter` write each, and counts the outcomes.
struct ResourceRewriter {
    enum Outcome: Equatable {
        case rewritten, alreadyCurrent, deleted
        /// A write would change the object, so it was not written.
        case skipped(String)
        case failed(String)
    }

    private static let maximumRestarts = 5

    let resource: APIResource
    private let client: APIClient
    private let planner: WritePlanner
    /// It is made anew for each page, because a definition or a webhook can change during a long run. A refusal counts
    /// only if there is an object.
    private var writer = Result<ObjectWriter, ResourceRefusal>.failure(ResourceRefusal(message: "it has no plan yet"))
    /// The objects that were written without a dry run since the writer was made.
    private var unexamined: [String] = []
    private var pageSize = 500
    private var lastWritten: ObjectMetadata?
    private(set) var counts: RewriteReport.Counts
    private(set) var problems: [RewriteReport.Finding] = []
    /// The object whose patch shows the resource's provider.
    private(set) var probe: (write: ProbingWrite, outcome: Outcome)?
    /// Whether an API server has accepted a write of an object in this run.
    private(set) var hasPatched = false

    init(_ resource: APIResource, client: APIClient, planner: WritePlanner) {
        self.resource = resource
        self.client = client
        self.planner = planner
        counts = RewriteReport.Counts(resource: resource.name)
    }

    /// Reads use the version of the writes, because another one may need a conversion webhook that is down.
    private var readable: APIResource { (try? writer.get().resource) ?? resource }

    /// Has the API server read one object from etcd. Returns whether there is one.
    mutating func readFirst() async throws -> Bool {
        guard let first = try await first() else { return false }
        let answer = try await client.send(.metadata(of: readable.path(of: first)))
        if answer.code == 403 { throw Self.forbidden(answer) }
        // Somebody may just have deleted the object.
        if answer.code == 404, let other = try await self.first() {
            _ = try await client.send(.metadata(of: readable.path(of: other)))
        }
        return true
    }

    /// Patches the first object that a write leaves as it is.
    mutating func patchFirst() async throws {
        var token: String?
        repeat {
            guard let page = try await page(after: &token) else { return }
            for object in page.objects {
                let outcome = try await patch(object)
                if case .skipped = outcome { continue }
                if hasPatched { probe = (ProbingWrite(writer: try writer.get(), object: object), outcome) }
                return
            }
            token = page.next
        } while token != nil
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
                    throw ResourceRefusal(message: "its list expired \(restarts) times; raise --rate")
                }
                counts = RewriteReport.Counts(resource: resource.name)
                problems = []
                continue
            }
            let later = page.next == nil ? 0 : page.metadata.remainingItemCount.map(Int.init)
            let total = later.map { counts.total + page.objects.count + $0 }
            for object in page.objects {
                var outcome = try await patch(object)
                let wasProbe = probe?.outcome == .rewritten && probe?.write.object.fullName == object.fullName
                if wasProbe, outcome == .alreadyCurrent { outcome = .rewritten }
                count(outcome, of: object)
                tell(.progress(resource: resource.name, done: counts.total, total: total))
                if unexamined.count >= client.requestsPerSecond { try await plan() }
            }
            if page.next == nil, !unexamined.isEmpty { try await plan() }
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
            guard let page = try await page(after: &token) else {
                throw ResourceRefusal(message: "its list has expired")
            }
            names += page.objects.map(\.name)
            token = page.next
        } while token != nil
        return names
    }

    private func isUnchanged(_ object: ObjectMetadata) async throws -> Bool {
        let answer = try await client.send(.metadata(of: readable.path(of: object)))
        let present: APIObject? = try? answer.decoded(as: "the object")
        return present.map { $0.metadata.resourceVersion == object.resourceVersion } ?? false
    }

    /// Keeps the object with the latest revision of etcd, which is what a `resourceVersion` is.
    private mutating func note(_ object: ObjectMetadata) {
        let revisions = [lastWritten, object].map { $0?.resourceVersion.flatMap { UInt64($0) } ?? 0 }
        if revisions[0] <= revisions[1] { lastWritten = object }
    }

    private mutating func first() async throws -> ObjectMetadata? {
        var token: String?
        return try await page(after: &token, atMost: 1)?.objects.first
    }

    /// Makes the writer anew. A write without a dry run is known to be harmless only if nothing mutated the resource
    /// both before and after it.
    private mutating func plan() async throws {
        do {
            writer = .success(try await ObjectWriter(resource, planner: planner))
        } catch let refusal as ResourceRefusal {
            writer = .failure(refusal)
        }
        defer { unexamined = [] }
        guard let first = unexamined.first, let last = unexamined.last, (try? writer.get())?.examines != false else {
            return
        }
        throw KubernetesFailure(
            "the rewrite has stopped, because a mutating webhook or policy may have begun to change \(resource.name). "
                + "Check the last \(unexamined.count) that were written, from \(Excerpt.of(first, atMost: 320)) to "
                + "\(Excerpt.of(last, atMost: 320)). Then run the command again, which compares each object")
    }

    /// Returns nil, and clears the token, if the list must begin again.
    private mutating func page(after token: inout String?, atMost limit: Int = .max) async throws -> ObjectPage? {
        try await plan()
        let page = try await readPage(after: &token, atMost: limit)
        // The first plan has chosen the version of the list. That of the writes must be younger than the objects.
        if page?.objects.isEmpty == false, (try? writer.get())?.examines == true { try await plan() }
        return page
    }

    private mutating func readPage(after token: inout String?, atMost limit: Int) async throws -> ObjectPage? {
        var isTokenFresh = false
        while true {
            let query = "?limit=\(min(pageSize, limit))" + (token.map { "&continue=\(APIRequest.escaped($0))" } ?? "")
            let answer: HTTPAnswer
            do {
                answer = try await client.send(.metadata(of: readable.path + query, isList: true))
            } catch HTTPFailure.tooLarge {
                guard pageSize > 1 else { throw ResourceRefusal(message: "a page of its list has more than 128 MiB") }
                pageSize = max(1, pageSize / 8)
                continue
            }
            if answer.code == 404, try await planner.isDeleted(resource) { return .empty }
            guard token != nil, answer.code == 410 || answer.code == 400 else { return try Self.page(in: answer) }
            // After a compaction, the refusal has a token that continues at the same object in the present revision.
            token = isTokenFresh ? nil : answer.status?.metadata?.continue.flatMap { $0.isEmpty ? nil : $0 }
            guard token != nil else { return nil }
            isTokenFresh = true
        }
    }

    private static func page(in answer: HTTPAnswer) throws(ResourceRefusal) -> ObjectPage {
        if answer.code == 403 { throw forbidden(answer) }
        do {
            return try answer.decoded(as: "its list")
        } catch {
            let advice = ". One object that cannot be decrypted fails the list, and the API server's log names it"
            throw ResourceRefusal(message: error.description + (answer.code == 500 ? advice : ""))
        }
    }

    private mutating func patch(_ object: ObjectMetadata) async throws -> Outcome {
        let writer = try writer.get()
        switch try await writer.write(object, sending: client.send) {
        case .written(let patched):
            hasPatched = true
            note(patched)
            if !writer.examines { unexamined.append(object.fullName) }
            return patched.resourceVersion == object.resourceVersion ? .alreadyCurrent : .rewritten
        case .skipped(let reason): return .skipped(reason)
        case .refused(let answer): return try await outcome(of: object, refusedWith: answer)
        }
    }

    private mutating func outcome(of object: ObjectMetadata, refusedWith answer: HTTPAnswer) async throws -> Outcome {
        if answer.code == 403, answer.status?.message?.contains("cannot patch resource") == true {
            throw Self.forbidden(answer)
        }
        guard answer.code == 404 || answer.code == 409 else { return .failed(answer.refusal) }
        // The patch of an object that has outlived its namespace also ends with 404.
        let second = try await client.send(.metadata(of: readable.path(of: object)))
        if second.code == 404, second.status?.details?.name == object.name { return .deleted }
        if second.code == 404, try await planner.isDeleted(resource) { return .deleted }
        guard let present: APIObject = try? second.decoded(as: "the object"),
            present.metadata.resourceVersion != object.resourceVersion
        else { return .failed(answer.refusal) }
        // Somebody else has written the object since it was listed, and so with the present version.
        hasPatched = true
        return .rewritten
    }

    private mutating func count(_ outcome: Outcome, of object: ObjectMetadata) {
        switch outcome {
        case .rewritten: counts.rewritten += 1
        case .alreadyCurrent: counts.alreadyCurrent += 1
        case .deleted: counts.deleted += 1
        case .skipped(let message), .failed(let message):
            counts.failed += 1
            guard problems.count < RewriteReport.namedFailures else { return }
            problems.append(RewriteReport.Finding(resource: resource.name, object: object.fullName, message: message))
        }
    }

    private static func forbidden(_ answer: HTTPAnswer) -> ResourceRefusal {
        ResourceRefusal(message: "\(answer.refusal). The rewrite requires get, list and patch", isForbidden: true)
    }
}
