import Backup
import Cluster
import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a holder which versions of a remnant its placement knows.
    package static let remnantVerdict = PeerService(rawValue: 26)
}

/// Gets a placement's verdict on a remnant from one of its holders. Layout: `docs/reference/formats.md`.
///
/// The answer tells nothing to a node that lacks the rows, because each version is named by a random ID.
enum VerdictCall {
    /// A verdict, and the first mark of the placement's trail.
    typealias Answer = (verdict: RemnantVerdict, root: MarkID?)

    static let call = HolderCall(service: .remnantVerdict, answer: answer)

    /// A question ends once it has this many bytes.
    private static let pageBytes = 128 << 10
    /// By their numbers in an answer.
    private static let standings: [SourceStanding] = [.unknown, .contained, .merged, .discarded, .source]

    /// The verdict of the first holder that gives one. That holder puts the remnant on the placement's record.
    static func ask(about remnant: RemnantFiles.Contents, of placement: PlacementName, from core: NodeCore) async
        -> Answer?
    {
        for judge in core.judges(of: placement, under: remnant.manifest?.jurisdictions) {
            if let answer = try? await ask(judge, about: remnant, of: placement, from: core) { return answer }
        }
        return nil
    }

    private static func ask(
        _ judge: ReplicaID, about remnant: RemnantFiles.Contents, of placement: PlacementName, from core: NodeCore
    ) async throws -> Answer {
        var head = PeerBodyWriter(placement)
        head.add(remnant.source)
        var unknown: [HeldVersion] = []
        var isAtFullStrength = true
        var first: [UInt64]?
        var rest = remnant.versions[...]
        while true {
            try Task.checkCancellation()
            let (question, page) = takePage(from: &rest, after: head)
            var reader = try PeerBodyReader(try await call.ask(judge, question, from: core))
            let basis = try (0..<3).map { _ in try reader.number() }
            isAtFullStrength = try reader.number() != 0 && isAtFullStrength
            let root = MarkID(try reader.field(limit: 16))
            let areKnown = try reader.field(limit: page.count)
            guard areKnown.count == page.count, basis[1] < standings.count,
                let state = UInt32(exactly: basis[2]).flatMap(MergeSource.State.init)
            else { throw PeerBodyReader.malformed }
            // A recovery or a restore between two pages could have lost what the first one has found.
            guard basis == first ?? basis else { throw KMSError(.stale, "placement \(placement) has changed") }
            first = basis
            unknown += zip(page, areKnown).filter { _, isKnown in isKnown == 0 }.map(\.0)
            guard rest.isEmpty else { continue }
            let answer = standings[Int(basis[1])]
            return (
                RemnantVerdict(unknown: unknown, isAtFullStrength: isAtFullStrength, answer: answer, state: state), root
            )
        }
    }

    private static func takePage(from rest: inout ArraySlice<HeldVersion>, after head: PeerBodyWriter)
        -> (question: [UInt8], page: [HeldVersion])
    {
        var writer = head
        var page: [HeldVersion] = []
        while writer.bytes.count < pageBytes, let version = rest.popFirst() {
            writer.add(version)
            page.append(version)
        }
        writer.number(VersionTag.end.rawValue)
        return (writer.bytes, page)
    }

    private static func answer(_ question: [UInt8], to owner: RemnantOwner, at core: NodeCore) async throws -> [UInt8] {
        var reader = try PeerBodyReader(question)
        let name = try PlacementName(try reader.text(limit: 64))
        let source = try reader.source(at: owner.name)
        let versions = try reader.versions()
        try reader.finish()
        let runtime = try await core.confirmedRuntime(of: name)
        // A ledger that is full gets room only by verdicts. The next question tries again.
        try? await core.note(source, of: owner, at: runtime)
        let absent = KMSError(.stale, "placement \(name) does not work on this node")
        guard let status = await core.cluster.statuses().first(where: { $0.group == runtime.group }) else {
            throw absent
        }
        let digests = MaterialDigests(of: name, at: core)
        let verdict = try await WorkerPool.walks.run(for: nil, in: name) { _ in
            RemnantVerdict(
                on: versions, of: source, by: runtime.view, members: status.membership, digest: digests.digest)
        }
        guard let verdict, let standing = standings.firstIndex(of: verdict.answer) else { throw absent }
        var writer = PeerBodyWriter(numbers: [
            status.term.rawValue, UInt64(standing), UInt64(verdict.state.rawValue), verdict.isAtFullStrength ? 1 : 0,
        ])
        writer.field(runtime.view.history.trail.root?.bytes ?? [])
        let unknown = Set(verdict.unknown)
        writer.field(versions.map { unknown.contains($0) ? 0 : 1 } as [UInt8])
        return writer.bytes
    }
}

private enum VersionTag: UInt64 { case end, key, secret }

extension PeerBodyWriter {
    fileprivate mutating func add(_ source: MergeSource) {
        field(source.name.id.utf8)
        field(source.digest)
        field((source.end?.text ?? "").utf8)
        number(source.generation)
        add(source.approvers)
    }

    private mutating func add(_ approvers: ApproverSet) {
        number(UInt64(approvers.members.count))
        for member in approvers.members {
            field(member.principal.utf8)
            field(member.publicKey)
        }
        number(UInt64(approvers.required))
        field(approvers.cluster)
        number(approvers.group)
        number(approvers.version)
    }

    fileprivate mutating func add(_ version: HeldVersion) {
        switch version {
        case .key(let id, let version, let createdAt, let digest):
            number(VersionTag.key.rawValue)
            field(id.bytes)
            number(UInt64(version.rawValue))
            number(UInt64(bitPattern: createdAt))
            field(digest)
        case .secret(let id, let secret, let version, let value, let writtenAt):
            number(VersionTag.secret.rawValue)
            field((id.tenant?.rawValue ?? "").utf8)
            field(id.name.utf8)
            field(secret.bytes)
            number(version)
            field(value.bytes)
            number(UInt64(bitPattern: writtenAt))
        }
    }
}

extension PeerBodyReader {
    fileprivate mutating func source(at node: String) throws -> MergeSource {
        var source = MergeSource(
            try remnant(at: node), digest: try field(limit: 32), end: TrailPlace(text: try text(limit: 80)))
        source.generation = try number()
        source.approvers = try approvers()
        return source
    }

    private mutating func approvers() throws -> ApproverSet {
        let count = try number()
        guard count <= ApproverSet.most else { throw Self.malformed }
        var approvers = ApproverSet()
        for _ in 0..<count {
            approvers.members.append(Approver(principal: try text(limit: 2048), publicKey: try field(limit: 65)))
        }
        approvers.required = UInt32(clamping: try number())
        approvers.cluster = try field(limit: 32)
        approvers.group = try number()
        approvers.version = try number()
        return approvers
    }

    fileprivate mutating func versions() throws -> [HeldVersion] {
        var versions: [HeldVersion] = []
        while let version = try version() { versions.append(version) }
        return versions
    }

    /// Nil after the last one.
    private mutating func version() throws -> HeldVersion? {
        switch VersionTag(rawValue: try number()) {
        case nil: throw Self.malformed
        case .end: return nil
        case .key:
            let id = try randomID()
            guard let version = UInt32(exactly: try number()) else { throw Self.malformed }
            return .key(id, KeyVersionNumber(version), createdAt: try time(), digest: try field(limit: 32))
        case .secret:
            let tenant = try TenantName(try text(limit: 256))
            let id = ResourceID(secret: try text(limit: ResourceLimits.nameBytes), of: tenant)
            return .secret(
                id, secret: try randomID(), number: try number(), value: try randomID(), writtenAt: try time())
        }
    }

    private mutating func randomID() throws -> KeyID {
        guard let id = KeyID(try field(limit: 16)) else { throw Self.malformed }
        return id
    }

    private mutating func time() throws -> Int64 { Int64(bitPattern: try number()) }
}
