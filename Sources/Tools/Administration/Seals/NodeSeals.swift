import Files
import FoundationEssentials
import Glibc
import KeyCrypto
import KeyFormats
package import SealControl
import UnaryGRPC

/// The seals of the node on this machine, which are changed through a socket in its data directory.
package struct NodeSeals {
    private let data: String

    package init(data: String) { self.data = data }

    /// Calls the node. A failure says what to check.
    package func call(
        _ method: SealMethod, _ names: [String] = [], rootKey: [UInt8] = []
    ) async throws -> Claviger_V1_SealResponse {
        let client = SealClient(data: data)
        guard access(client.socketPath, W_OK) == 0 else {
            let code = errno
            let absence =
                "no node is running there, or the node has version 0.2 or older and runs without --seals; check --data"
            let advice = code == EACCES ? "run this command as root or as the node's user" : absence
            throw CommandFailure("\(client.socketPath): \(SystemError.phrase(for: code)); \(advice)")
        }
        var request = Claviger_V1_SealRequest()
        request.names = names
        request.rootKey = Data(rootKey)
        do {
            return try await client.call(method, request)
        } catch let status as GRPCStatus {
            throw CommandFailure(status.message)
        }
    }

    /// Unseals or proves with an escrow. The root key is unwrapped here, so that the private key reaches no node.
    package func unlock(_ name: String, with path: String) async throws -> Claviger_V1_SealResponse {
        guard let seal = try await call(.list).seals.first(where: { $0.name == name && !$0.publicKey.isEmpty }) else {
            throw CommandFailure("the node has no escrow \(name)")
        }
        let key = try Input.keyFile(path).privateKey().material
        let type = try KeyType.publicKey(parsing: Array(seal.publicKey)).type
        guard let root = try? KeyTransport.unwrap(Array(seal.wrappedRootKey), with: key, of: type) else {
            throw CommandFailure("\(path) is not the private key of the escrow \(name)")
        }
        return try await call(.unseal, [name], rootKey: root.revealed())
    }
}

/// Judges the answer about the seals that a call has named. No names stand for all seals.
extension Claviger_V1_SealResponse {
    /// Throws if a name is that of an escrow, which a node cannot prove by itself.
    package func refuseEscrows(among names: [String]) throws {
        if let escrow = seals.first(where: { $0.kind == "escrow" && names.contains($0.name) }) {
            throw CommandFailure(
                "\(escrow.name) is an escrow, which can only be tested with its private key: specify --key")
        }
    }

    /// Throws unless the seals have returned the root key.
    package func requireProof(of names: [String]) throws {
        let failing = seals.filter { !$0.problem.isEmpty && (names.isEmpty || names.contains($0.name)) }
        guard failing.isEmpty else {
            throw CommandFailure("not proved: \(failing.map(\.name).joined(separator: ", "))")
        }
        // A new node that waits for its seals has none to prove yet.
        guard !sealed else {
            throw CommandFailure("not proved: the node is sealed; see its log for the reason")
        }
    }

    /// Throws if a seal may still need an earlier version of its key.
    package func requireRewrap(of names: [String]) throws {
        // Only key services have a result of a rewrap.
        let failing = seals.filter { seal in
            let hasFailed = !seal.rewrapProblem.isEmpty || (seal.rewrappedAt > 0 && !seal.problem.isEmpty)
            return hasFailed && (names.isEmpty || names.contains(seal.name))
        }
        guard failing.isEmpty else {
            throw CommandFailure(
                "not rewrapped: \(failing.map(\.name).joined(separator: ", ")); destroy no version of the key yet")
        }
    }
}

extension Claviger_V1_NodeSeal {
    /// As the column of states shows it.
    package var stateText: String {
        if !added { return "not added" }
        if !problem.isEmpty { return "failing" }
        return provedAt > 0 ? "ok" : "not proved"
    }
}
