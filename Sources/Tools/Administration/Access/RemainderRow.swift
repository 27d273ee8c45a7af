package import ClientAPI
package import Compliance
import NIOCore
import ProgramSupport

/// Something that may still serve after access was taken away, as commands and the console show it.
package struct RemainderRow: Encodable, Sendable {
    /// The kind of the row that stands for an answer which could not be had.
    fileprivate static let unknownKind = "unknown"

    package let kind: String
    @Nullable var subject: String?
    /// Nil if it does not end by itself.
    @Nullable package var until: String?
    package fileprivate(set) var text: String

    package var isUnknown: Bool { kind == Self.unknownKind }
    package var isOfIssuedGrants: Bool { kind == Remainder.Kind.issuedGrants.rawValue }
    package var isAboutOne: Bool { Remainder.Kind(rawValue: kind)?.isAboutOne ?? false }

    init(_ remainder: Claviger_V1_DescribeReachResponse.Remainder) {
        kind = remainder.kind
        text = TerminalText.line(remainder.text)
        subject = remainder.subject.unlessEmpty
        until = Timestamp.text(remainder.until)
    }

    init(_ remainder: Remainder) {
        kind = remainder.kind.rawValue
        text = remainder.text
        subject = remainder.subject.unlessEmpty
        until = remainder.until.flatMap { Timestamp.text($0) }
    }

    /// An empty list would say that nothing is left.
    init(unknownAfter error: ClientError) {
        let cause = error.code == .unsupported ? "the node runs an older release" : "\(error)"
        kind = Self.unknownKind
        text = "what may still serve is not known (\(cause)): holders that are cut off, caches and partners may go on"
        subject = nil
        until = nil
    }
}

/// The caller or the login method that a change is about.
package enum Concerned: Sendable {
    case nobody
    /// A caller of whom only a key is known.
    case unnamed
    case named(String)
}

extension [RemainderRow] {
    /// Drops the rows about others. One without a subject stands for anybody, unless its kind names its subjects.
    fileprivate func picked(for concerned: Concerned) -> Self {
        let kindsWithNames = Set(filter { $0.subject != nil }.map(\.kind))
        return filter { row in
            guard row.isAboutOne else { return true }
            switch concerned {
            case .nobody: return false
            case .unnamed: return row.subject == nil
            case .named(let name): return row.subject == name || !kindsWithNames.contains(row.kind)
            }
        }
    }

    /// Begins each text with its placement. An empty name stands for the federation.
    func located(in placement: String) -> Self {
        map { row in
            var row = row
            row.text = (placement.isEmpty ? "in the federation, " : "in placement \(placement), ") + row.text
            return row
        }
    }

    /// For a withdrawal whose remainders follow from no state, and have no dates.
    package static func after(_ withdrawal: Withdrawal) -> Self {
        Reach(now: 0).remainders(after: withdrawal).map(RemainderRow.init)
    }

    /// Writes each to standard error.
    package func warn() {
        for row in self { Console.complain("note: \(row.text)") }
    }
}

/// None of these throws, because the change is in force by the time that they are asked.
extension FailoverClient {
    /// A placement without a quorum must not hold up the answer to an urgent command.
    static let timeForReach = TimeAmount.seconds(5)

    /// What may still serve after a change of a placement, a tenant, a key or a secret.
    package func remainders(
        after change: Claviger_V1_DescribeReachRequest.Change, of name: String, version: UInt32? = nil,
        partner: String = "", about concerned: Concerned = .nobody
    ) async -> [RemainderRow] {
        var request = Claviger_V1_DescribeReachRequest()
        request.name = name
        request.change = change
        request.partner = partner
        if let version { request.version = version }
        do {
            return try await reach(of: request, timeout: Self.timeForReach).map(RemainderRow.init).picked(
                for: concerned)
        } catch {
            return [RemainderRow(unknownAfter: error)]
        }
    }

    /// What may still serve of all that a key's row has ruled out. A key in full use costs no call.
    package func remainders(of key: Claviger_V1_Key) async -> [RemainderRow] {
        let inUse: [Claviger_V1_KeyState] = [.active, .deactivated, .pending, .preActive]
        let hasLostVersions = key.floor > 1 || key.versions.contains { !inUse.contains($0.state) }
        guard key.state == .active, !hasLostVersions else { return await remainders(after: .keyState, of: key.name) }
        // An exportable key may have a publication that has ended. The row itself says of nothing that it has stopped.
        return key.exportable ? await remainders(after: .keyState, of: key.name).filter { !$0.isUnknown } : []
    }

    /// What may still serve after a policy allows less. An empty name stands for the federation.
    package func remainders(afterPolicyOf placement: String) async -> [RemainderRow] {
        await placement.isEmpty ? remaindersInFederation() : remainders(after: .policy, of: placement)
    }

    /// The copies on both sides, after a revocation has cut the link to a partner that the placement still has.
    package func copies(sharedWith partner: String, in placement: String) async -> [RemainderRow] {
        let kinds = [Remainder.Kind.partner.rawValue, Remainder.Kind.copies.rawValue, RemainderRow.unknownKind]
        return await remainders(after: .partner, of: placement, partner: partner).filter { kinds.contains($0.kind) }
    }

    /// What may still serve after a change of the directory. `caller` adds what that caller may have kept of each
    /// placement. No placement is told who that caller is.
    package func remaindersInFederation(ending caller: Concerned? = nil, mayHitNode: Bool = false) async
        -> [RemainderRow]
    {
        let federation: Claviger_V1_DescribeFederationResponse
        do {
            federation = try await describeFederation()
        } catch {
            return [RemainderRow(unknownAfter: error)]
        }
        async let left = kept(by: caller ?? .nobody, of: caller == nil ? [] : federation.placements.map(\.name))
        // No date follows from a change of the directory, so the present one does not matter.
        var reach = Reach(now: 0)
        reach.silentNodes = await nodesWithoutDirectory(among: federation.nodes.map(\.name), but: federation.answeredBy)
        return await reach.remainders(after: .federation(mayHitNode: mayHitNode)).map(RemainderRow.init) + left
    }

    /// A node lists the revocations only when it has all that the directory has acknowledged.
    private func nodesWithoutDirectory(among nodes: [String], but asked: String) async -> [String] {
        guard asksOthers else { return nodes.filter { $0 != asked } }
        return await withTaskGroup(of: String?.self) { group in
            for node in nodes {
                group.addTask { (try? await self.revocations(node: node, timeout: .seconds(2))) == nil ? node : nil }
            }
            return await group.reduce(into: [String]()) { silent, node in silent += [node].compactMap(\.self) }
        }
    }

    private func kept(by caller: Concerned, of placements: [String]) async -> [RemainderRow] {
        let all = await withTaskGroup(of: [RemainderRow].self) { group in
            for name in placements {
                group.addTask {
                    // The change is not in the placement's log, so it does not matter which holders have all of that.
                    let rows = await self.remainders(after: .caller, of: name, about: caller)
                    return rows.filter { $0.kind != Remainder.Kind.holder.rawValue }.located(in: name)
                }
            }
            return await group.reduce(into: [RemainderRow]()) { $0 += $1 }
        }
        return all.sorted { $0.text < $1.text }
    }
}
