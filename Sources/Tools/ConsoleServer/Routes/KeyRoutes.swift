import Administration
import ClientAPI
import KeyModel
import NIOCore

/// The calls of the pages about keys.
enum KeyRoutes {
    /// A line of the list. It lacks the versions, of which a key can have thousands.
    private struct Listed: Encodable {
        let name: String
        let state: String
        let algorithm: String
        let purpose: String
        let primaryVersion: UInt32
        let created: String?
        let tags: [String: String]
        /// The partner that owns the key, if this is a copy.
        let copyFrom: String?

        init(_ key: Claviger_V1_Key) {
            name = key.name
            state = KeyStatus(rawValue: key.state.rawValue)?.text ?? "unknown"
            algorithm = key.algorithm
            purpose = key.purpose
            primaryVersion = key.primaryVersion
            created = Timestamp.text(key.created)
            tags = key.tags
            copyFrom = key.hasOrigin ? key.origin.partner : nil
        }
    }

    private struct Shown: Encodable {
        let key: KeyRow
        /// False if only one holder vouches for it.
        let isConfirmed: Bool
    }

    private struct Kind: Encodable {
        let algorithm: String
        let purposes: [String]
        /// Such a key can be releasable, and cannot be exportable.
        let isRaw: Bool
    }

    private static let versions = 1...UInt32.max

    static let all = reads + changes

    private static let reads = [
        Route("keys/list", fields: ["prefix"] + NameSearch.fields, listing: "keys") { call in
            let prefix = try call.text("prefix")
            return try await NameSearch(call).step(
                page: { token, size in
                    let page = try await call.client.listKeys(prefix: prefix, pageSize: size, pageToken: token)
                    return (page.keys, page.nextPageToken)
                },
                token: { $0.name },
                texts: { [String($0.name.drop { $0 != "/" }.dropFirst())] + $0.tags.map { "\($0.key)=\($0.value)" } },
                row: Listed.init)
        },
        Route("keys/show", fields: ["key"]) { call in try await show(call.text("key"), by: call.client) },
        Route("keys/reach", fields: ["key"]) { call in
            await call.client.remainders(after: .keyIfDisabled, of: try call.text("key"))
        },
        Route("keys/usage", fields: ["key"]) { call in UsageRow(try await call.client.usage(of: call.text("key"))) },
        Route("keys/grants", fields: ["key"]) { call in
            try await call.client.listGrants(key: call.text("key")).grants.map(GrantRow.init)
        },
        Route("keys/receipt", fields: ["key", "version"]) { call in
            let version = try call.number("version", in: versions)
            return ReceiptRow(try await call.client.receipt(for: call.text("key"), version: version))
        },
        Route("keys/signed-receipt", fields: ["key", "version"]) { call in
            let version = try call.number("version", in: versions)
            let document = try await call.client.signedReceipt(for: call.text("key"), version: version, format: "html")
            return String(decoding: document, as: UTF8.self)
        },
        Route("keys/kinds") { _ in
            // Only a KMIP client can make a secret.
            Algorithm.allCases.filter { $0 != .secret }.map {
                Kind(algorithm: $0.rawValue, purposes: $0.purposes.map(\.rawValue), isRaw: $0.isRaw)
            }
        },
    ]

    private static let changes = [
        Route(
            "keys/create",
            fields: ["key", "algorithm", "purpose", "exportable", "releasable", "tags", "idempotencyKey"]
        ) { call in
            let algorithm = try call.optionalText("algorithm") ?? ""
            let answer = try await call.client.createKey(
                call.text("key"), algorithm: algorithm, purpose: call.optionalText("purpose") ?? "",
                exportable: call.flag("exportable"), releasable: call.flag("releasable"),
                tags: tags(call.texts("tags")),
                idempotencyKey: call.optionalText("idempotencyKey").map { Array($0.utf8) },
                timeout: timeLimit(making: algorithm))
            return KeyRow(answer)
        },
        Route("keys/rotate", fields: ["key", "generation", "algorithm"]) { call in
            let algorithm = try call.optionalText("algorithm") ?? ""
            let answer = try await call.client.rotateKey(
                call.text("key"), expectedGeneration: generation(call), algorithm: algorithm,
                timeout: timeLimit(making: algorithm))
            return KeyRow(answer)
        },
        Route("keys/disable", fields: ["key", "generation"]) { call in
            KeyRow(try await call.client.disableKey(call.text("key"), expectedGeneration: generation(call)))
        },
        Route("keys/enable", fields: ["key", "generation"]) { call in
            KeyRow(try await call.client.enableKey(call.text("key"), expectedGeneration: generation(call)))
        },
    ]

    /// Without a quorum, what one holder has is still worth showing.
    private static func show(_ name: String, by client: FailoverClient) async throws -> Shown {
        let outages: [ClientError.Code] = [.noLeader, .deadlineExceeded, .unreachable, .stale]
        do {
            let answer = try await client.keyDetails(name, confirmed: true, timeout: .seconds(4))
            let remainders = await client.remainders(of: answer.key)
            return Shown(key: KeyRow(answer, remainders: remainders), isConfirmed: true)
        } catch  where outages.contains(error.code) {
            return Shown(key: KeyRow(try await client.keyDetails(name, confirmed: false)), isConfirmed: false)
        }
    }

    /// A change must name the generation that its page showed, so that no repetition of it can take effect.
    private static func generation(_ call: RouteCall) throws(ClientError) -> UInt64 {
        guard let generation = try call.number("generation", in: 1...UInt64.max) else {
            throw ClientError(.invalidRequest, "generation is required")
        }
        return generation
    }

    private static func timeLimit(making algorithm: String) -> TimeAmount? {
        FailoverClient.extraTime(for: algorithm) > .zero ? .seconds(60) : nil
    }

    private static func tags(_ pairs: [String]) throws -> [String: String] {
        let named = try pairs.map { pair in
            guard let tag = NamedValue(argument: pair) else {
                throw ClientError(.invalidRequest, "the tag '\(pair)' must have the form name=value")
            }
            return tag
        }
        return try NamedValue.dictionary(named)
    }
}
