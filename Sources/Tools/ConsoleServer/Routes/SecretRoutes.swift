import Administration
import ClientAPI
import StrictJSON

/// The calls of the pages about secrets. Only `secrets/read` touches a value.
enum SecretRoutes {
    private struct Value: Encodable {
        struct Field: Encodable {
            let name: String
            /// Anything but a string is given as its JSON, so that the browser rounds no number.
            let text: String
            /// Otherwise `text` is JSON, such as a number.
            let isString: Bool
        }

        let version: UInt64
        let fields: [Field]
    }

    /// Each page of keys leaves an audit record, so only a few are read to find tenants.
    private static let pagesForTenants = 5

    static let all = [
        Route("secrets/tenants", fields: ["placement"]) { call in
            try await tenants(in: call.text("placement"), by: call.client)
        },
        Route("secrets/mounts", fields: ["tenant"]) { call in
            try await call.client.listMounts(in: call.text("tenant")).filter { $0.engine == "kv" }.map(\.path)
        },
        Route("secrets/list", fields: ["folder"] + NameSearch.fields, listing: "secrets") { call in
            let folder = try call.text("folder")
            let search = try NameSearch(call)
            let path = folder.split(separator: "/").dropFirst(2).joined(separator: "/")
            return try await search.step(
                page: { token, size in
                    let page = try await call.client.secretPage(
                        in: folder, recursive: search.isFiltered, pageSize: size, pageToken: token)
                    return (page.names, page.nextPageToken)
                }, token: { $0 }, texts: { ["\(path)/\($0)"] }, row: { "\(path)/\($0)" })
        },
        Route("secrets/history", fields: ["secret"]) { call in
            SecretHistoryRow(try await call.client.describeSecret(call.text("secret")))
        },
        Route("secrets/stop-schedule", fields: ["secret"]) { call in
            let name = try call.text("secret")
            try await call.client.stopSecretSchedule(name)
            return ["name": name]
        },
        Route("secrets/read", fields: ["secret", "version"]) { call in
            let name = try call.text("secret")
            let answer = try await call.client.getSecret(name, version: call.number("version", in: 1...UInt64.max) ?? 0)
            let bytes = try answer.readableValue(of: name)
            // The parser's own error could quote the value.
            guard case .object(let members)? = try? JSON(parsing: bytes) else {
                throw ClientError(.internalError, "the node has answered with a value that is no JSON object")
            }
            let fields = members.map {
                Value.Field(
                    name: $0.key, text: $0.value.text ?? String(decoding: $0.value.bytes, as: UTF8.self),
                    isString: $0.value.text != nil)
            }
            return Value(version: answer.version.number, fields: fields)
        },
    ]

    /// Nodes have no list of tenants. These are the first ones that have keys which the caller may list.
    private static func tenants(in placement: String, by client: FailoverClient) async throws -> [String] {
        var tenants: Set<String> = []
        var token = ""
        for _ in 0..<pagesForTenants {
            let page = try await client.listKeys(prefix: "\(placement)/", pageSize: 200, pageToken: token)
            let names = page.keys.compactMap { $0.name.split(separator: "/").dropFirst().first.map(String.init) }
            tenants.formUnion(names)
            guard !page.nextPageToken.isEmpty else { break }
            // A token is a key's name, and this one comes after nearly all keys of the last tenant.
            let endsWithName = page.nextPageToken == page.keys.last?.name
            token = endsWithName ? "\(placement)/\(names.last ?? "")/zzzzzzzz" : page.nextPageToken
        }
        return tenants.sorted()
    }
}
