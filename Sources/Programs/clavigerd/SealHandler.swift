import Audit
import FoundationEssentials
import KeyCrypto
import KeyModel
import NIOCore
import SealControl
import Sealing
import SwiftProtobuf
import UnaryGRPC
import Verification

/// The seal service. It takes names only: which module is loaded and which files are read is for the seals file to say.
struct SealHandler: AsyncUnaryService {
    let seals: NodeSeals
    let methods = SealMethod.allCases.map(\.path)

    func handle(_ call: UnaryCall) async throws -> ByteBuffer {
        let method = SealMethod.allCases[call.methodIndex]
        guard let request = try? Claviger_V1_SealRequest(serializedBytes: Array(call.message.readableBytesView)),
            method.nameCounts.contains(request.names.count)
        else { throw GRPCStatus(.invalidArgument, "the request is malformed, or has a wrong number of names") }
        if method != .list { try await perform(method, request, for: call.peer) }
        let bytes: [UInt8] = try response().serializedBytes()
        return ByteBuffer(bytes: bytes)
    }

    private func perform(_ method: SealMethod, _ request: Claviger_V1_SealRequest, for peer: UnaryPeer) async throws {
        var record = seals.record(method.action, effect: .node(.seals(request.names, isIncomplete: false)))
        record.principal = peer.credentials.map { "uid:\($0.uid)" } ?? ""
        record.authentication = "unix"
        record.door = "control"
        var failure: GRPCStatus?
        do {
            try await seals.performCommand { [keyring = seals.keyring] in
                switch method {
                case .list: break
                case .prove: try keyring.prove(request.names)
                case .rewrap: try keyring.rewrap(request.names)
                case .add: try keyring.add(request.names[0])
                case .remove, .rotate: try keyring.rotate(removing: request.names)
                case .unseal: try keyring.offer(SharedSecret(copying: Array(request.rootKey)), by: request.names[0])
                }
            }
        } catch let error as SealError where error.code == .incomplete {
            record.effect = .node(.seals(request.names, isIncomplete: true))
            failure = GRPCStatus(
                .aborted, "the change is in effect, and the node keeps retrying to write its files: \(error)")
        } catch {
            let isLasting = (error as? SealError).map { $0.code != .unavailable } ?? false
            failure = GRPCStatus(isLasting ? .failedPrecondition : .unavailable, "\(error)")
            record.outcome = AuditOutcome(isLasting ? .invalidRequest : .sealed)
        }
        do {
            try await seals.audit(record)
        } catch {
            throw failure
                ?? GRPCStatus(
                    .unavailable, "the command succeeded, but could not be recorded in the audit log: \(error)")
        }
        if let failure { throw failure }
    }

    private func response() -> Claviger_V1_SealResponse {
        var response = Claviger_V1_SealResponse()
        response.sealed = !seals.keyring.isOpen
        response.seals = seals.keyring.status.map { seal in
            var row = Claviger_V1_NodeSeal()
            row.name = seal.name
            row.kind = seal.kindName
            row.added = seal.isEnrolled
            row.problem = seal.proof.problem?.description ?? ""
            row.provedAt = Self.wallClock(at: seal.proof.provedAt)
            row.keyVersion = seal.keyVersion
            row.rewrappedAt = Self.wallClock(at: seal.rewrap.provedAt)
            row.rewrapProblem = seal.rewrap.problem?.description ?? ""
            row.warnings = NodeFacts.Seal(seal).flaws.map { flaw in
                let words = flaw.words(about: seal.name)
                return "\(words.text); \(words.advice)"
            }
            row.publicKey = Data(seal.escrow?.publicKey ?? [])
            row.wrappedRootKey = Data(seal.escrow?.rootKey ?? [])
            return row
        }
        return response
    }

    /// In milliseconds since 1970; 0 for never.
    private static func wallClock(at instant: ContinuousClock.Instant?) -> Int64 {
        instant.map { Node.wallClock() - Int64((.now - $0) / .milliseconds(1)) } ?? 0
    }
}

extension SealMethod {
    fileprivate var nameCounts: ClosedRange<Int> {
        switch self {
        case .list, .rotate: 0...0
        case .prove, .rewrap: 0...SealDefinition.limit
        case .add, .unseal: 1...1
        case .remove: 1...SealDefinition.limit
        }
    }

    /// Its name in audit records.
    fileprivate var action: String { rawValue.prefix(1).lowercased() + rawValue.dropFirst() }
}
