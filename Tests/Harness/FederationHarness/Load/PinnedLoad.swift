import ClientAPI
import NIOCore

/// Encrypts and makes keys by one client for each holder, which asks no other node.
///
/// Other clients learn of a recovery and then avoid the old disks. These do not, so only the node can protect them.
struct PinnedLoad: LoadDriver {
    private let load: Load
    private let context: LoadContext
    private let client: Int
    /// One of so many calls at a holder makes a key.
    private static let callsPerWrite = 4

    init(_ load: Load, _ context: LoadContext) {
        self.load = load
        self.context = context
        client = context.newClient()
    }

    func prepare() async throws {
        for node in context.environment.nodes(of: load.placement) { _ = try await context.client(pinnedTo: node) }
    }

    func run() async {
        await context.pace(load.rate) { number in
            let nodes = context.environment.nodes(of: load.placement)
            guard !nodes.isEmpty else { return }
            let isWrite = (number / nodes.count).isMultiple(of: Self.callsPerWrite)
            await call(nodes[number % nodes.count], isWrite: isWrite)
        }
    }

    private func call(_ node: String, isWrite: Bool) async {
        guard let connection = try? await context.client(pinnedTo: node) else { return }
        let region = context.region(ofNode: node, of: load.placement)
        let names = context.names
        let key = isWrite ? names.write(load.placement, context.newWrite()) : names.probe(load.placement)
        // The node is not named: the client retries, and its last attempt may have no answer and so no audit record.
        let asked = Asked(isWrite ? .writes : .probe, client: client, region: region, subject: key)
        await context.call(asked, isWrite ? .create(tags: [:]) : .encrypt) { (_) async throws(ClientError) in
            if isWrite { return Answered(try await connection.createKey(key, timeout: .seconds(2))) }
            return Answered(try await connection.encrypt(key: key, plaintext: [0x2A], timeout: .seconds(1)))
        }
    }
}
