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
    /// A question ends once it has this many bytes.
    private static let pageBytes = 128 << 10
    private static let timeout = Duration.seconds(5)

    /// The verdict of the first holder that gives one, beginning with this node.
    static func ask(
        about versions: [HeldVersion], of placement: PlacementName, under jurisdictions: [String], from core: NodeCore
    ) async -> RemnantVerdict? {
        let judges = core.directory.state.judges(ofRemnantOf: placement, under: jurisdictions)
        let own = judges.filter { $0 == core.cluster.replica }
        for judge in own + judges.filter(core.cluster.network.isConnected(to:)) {
            if let verdict = try? await ask(judge, about: versions, of: placement, from: core) { return verdict }
        }
        return nil
    }

    private static func ask(
        _ judge: ReplicaID, about versions: [HeldVersion], of placement: PlacementName, from core: NodeCore
    ) async throws -> RemnantVerdict {
        var verdict = RemnantVerdict(unknown: [], isAtFullStrength: true)
        var firstTerm: UInt64?
        var rest = versions[...]
        repeat {
            try Task.checkCancellation()
            let (question, page) = takePage(from: &rest, of: placement)
            let bytes =
                if judge == core.cluster.replica {
                    try await answer(question, at: core)
                } else {
                    try await core.cluster.network.call(.remnantVerdict, on: judge, body: question, timeout: timeout)
                }
            var reader = try PeerBodyReader(bytes)
            let term = try reader.number()
            let isAtFullStrength = try reader.number() != 0
            let areKnown = try reader.field(limit: page.count)
            guard areKnown.count == page.count else { throw PeerBodyReader.malformed }
            // A recovery between two pages could have lost what the first one has found.
            guard term == firstTerm ?? term else { throw KMSError(.stale, "placement \(placement) has a new term") }
            firstTerm = term
            verdict.unknown += zip(page, areKnown).filter { _, isKnown in isKnown == 0 }.map(\.0)
            verdict.isAtFullStrength = verdict.isAtFullStrength && isAtFullStrength
        } while !rest.isEmpty
        return verdict
    }

    private static func takePage(
        from rest: inout ArraySlice<HeldVersion>, of placement: PlacementName
    ) -> (question: [UInt8], page: [HeldVersion]) {
        var writer = PeerBodyWriter(placement)
        var page: [HeldVersion] = []
        while writer.bytes.count < pageBytes, let version = rest.popFirst() {
            writer.add(version)
            page.append(version)
        }
        writer.number(VersionTag.end.rawValue)
        return (writer.bytes, page)
    }

    static func serve(at core: NodeCore) {
        core.cluster.network.serve(.remnantVerdict) { [weak core] _, body in
            guard let core else { throw KMSError(.overloaded, "the node is shutting down") }
            return try await answer(body, at: core)
        }
    }

    private static func answer(_ question: [UInt8], at core: NodeCore) async throws -> [UInt8] {
        var reader = try PeerBodyReader(question)
        let name = try PlacementName(try reader.text(limit: 64))
        let versions = try reader.versions()
        try reader.finish()
        let absent = KMSError(.stale, "placement \(name) does not work on this node")
        guard let runtime = core.placements[name], !runtime.status.isStopped else { throw absent }
        try await core.cluster.quorumRead(of: runtime.group)
        guard let status = await core.cluster.statuses().first(where: { $0.group == runtime.group }) else {
            throw absent
        }
        let digests = MaterialDigests(of: name, at: core)
        let verdict = try await WorkerPool.walks.run(for: nil, in: name) { _ in
            RemnantVerdict(on: versions, by: runtime.view, members: status.membership, digest: digests.digest)
        }
        guard let verdict else { throw absent }
        let unknown = Set(verdict.unknown)
        var writer = PeerBodyWriter(numbers: [status.term.rawValue, verdict.isAtFullStrength ? 1 : 0])
        writer.field(versions.map { unknown.contains($0) ? 0 : 1 } as [UInt8])
        return writer.bytes
    }
}

private enum VersionTag: UInt64 { case end, key, secret }

extension PeerBodyWriter {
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
