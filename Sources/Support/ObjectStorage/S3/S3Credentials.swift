import Files

/// What signs the requests to a bucket.
struct S3Credentials: Sendable {
    private static let names = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]
    private static let fileLimit = 64 << 10
    /// A run of this many bytes of a credential counts as a quotation of it.
    private static let shortestQuotation = 12

    let accessKey: String
    let secret: String
    let sessionToken: String?
    /// The variable that they came from, for errors.
    let source: String

    /// Reads the role's file. Only if no file is named do AWS's variables count: they may have other rights.
    init(for role: LocationRole, of bucket: S3Bucket, environment: [String: String]) throws(ObjectStoreError) {
        if let path = environment[role.credentialsVariable], !path.isEmpty {
            self = try FileMemory.read("access key for \(role.rawValue)", at: [path]) { () throws(ObjectStoreError) in
                try S3Credentials(for: role, inFile: path)
            }
            return
        }
        let values = try Self.names.map { name throws(ObjectStoreError) in
            try Self.checked(environment[name], at: name)
        }
        let absence = ObjectStoreError(
            "s3://\(bucket.name)",
            "requires AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to be set, or a credentials file in "
                + "\(role.credentialsVariable)")
        try self.init(values, from: Self.names[0], absence: absence)
    }

    private init(for role: LocationRole, inFile path: String) throws(ObjectStoreError) {
        let place = "\(role.credentialsVariable): \(path)"
        let profile = try Self.profile(for: role, at: path)
        let values = try Self.names.map { name throws(ObjectStoreError) in
            try Self.checked(profile[name.lowercased()], at: "\(place): \(name.lowercased())")
        }
        let absence = ObjectStoreError(place, "requires aws_access_key_id and aws_secret_access_key in its profile")
        try self.init(values, from: role.credentialsVariable, absence: absence)
    }

    /// `values` are those of `names`.
    private init(_ values: [String?], from source: String, absence: ObjectStoreError) throws(ObjectStoreError) {
        guard let accessKey = values[0], let secret = values[1] else { throw absence }
        self.accessKey = accessKey
        self.secret = secret
        sessionToken = values[2]
        self.source = source
    }

    /// At most `limit` bytes of a server's text, with `***` wherever it quotes a credential or a part of one.
    func masked(in text: String, limit: Int) -> String {
        let bytes = Array(text.utf8.prefix(limit + Self.shortestQuotation))
        var isMasked = [Bool](repeating: false, count: bytes.count)
        for credential in [accessKey, secret, sessionToken].compactMap({ $0.map { Array($0.utf8) } }) {
            let length = min(credential.count, Self.shortestQuotation)
            guard length <= bytes.count else { continue }
            let parts = Set((0...credential.count - length).map { credential[$0..<$0 + length] })
            for start in 0...bytes.count - length where parts.contains(bytes[start..<start + length]) {
                for place in start..<start + length { isMasked[place] = true }
            }
        }
        var shown: [UInt8] = []
        for place in bytes.indices.prefix(limit) {
            if !isMasked[place] {
                shown.append(bytes[place])
            } else if place == 0 || !isMasked[place - 1] {
                shown += "***".utf8
            }
        }
        return String(decoding: shown, as: UTF8.self)
    }

    /// Nil for an empty value.
    private static func checked(_ value: String?, at place: String) throws(ObjectStoreError) -> String? {
        guard let value, !value.isEmpty else { return nil }
        guard value.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
            throw ObjectStoreError(place, "has a space, a line break or a character that is not ASCII")
        }
        return value
    }

    // MARK: - AWS's shared credentials file

    /// The profile that is named like the role, or else `default`, or else the only one.
    private static func profile(for role: LocationRole, at path: String) throws(ObjectStoreError) -> [String: String] {
        let text: String
        do {
            text = try TextFile.read(path, limit: fileLimit, droppingMark: true)
        } catch {
            throw ObjectStoreError("\(role.credentialsVariable): \(error.place)", error.problem)
        }
        let place = "\(role.credentialsVariable): \(path)"
        let profiles = try profiles(in: text, at: place)
        let only = profiles.count == 1 ? profiles.values.first : nil
        guard let profile = profiles[role.rawValue] ?? profiles["default"] ?? only else {
            throw ObjectStoreError(place, "requires a profile [\(role.rawValue)] or [default]")
        }
        return profile
    }

    /// Errors name a line by its number only, since it may have a secret.
    private static func profiles(
        in text: String, at place: String
    ) throws(ObjectStoreError) -> [String: [String: String]] {
        var profiles: [String: [String: String]] = [:]
        var current: String?
        for (index, whole) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let words = whole.split(whereSeparator: \.isWhitespace).prefix { !$0.hasPrefix("#") && !$0.hasPrefix(";") }
            let line = words.joined(separator: " ")
            if line.isEmpty { continue }
            if line.hasPrefix("["), line.hasSuffix("]") {
                let name = trimmed(line.dropFirst().dropLast())
                profiles[name] = profiles[name] ?? [:]
                current = name
                continue
            }
            guard let current, let sign = line.firstIndex(of: "=") else {
                throw ObjectStoreError(
                    "\(place): line \(index + 1)", "is neither a [profile] header nor a `name = value` line below one")
            }
            let name = trimmed(line[..<sign]).lowercased()
            guard profiles[current]?.updateValue(trimmed(line[sign...].dropFirst()), forKey: name) == nil else {
                throw ObjectStoreError("\(place): line \(index + 1)", "repeats a setting of its profile; keep only one")
            }
        }
        return profiles
    }

    private static func trimmed(_ text: Substring) -> String { text.split(separator: " ").joined(separator: " ") }
}
