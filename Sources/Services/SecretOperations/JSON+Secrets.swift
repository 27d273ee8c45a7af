package import KeyModel
package import StrictJSON

/// What is done with the values of secrets. No error quotes a value.
extension JSON {
    /// Reads the value of a secret.
    package init(secretValue bytes: [UInt8]) throws(KMSError) {
        do {
            try self.init(parsing: bytes)
        } catch {
            throw KMSError(.invalidRequest, "the value of a secret must be a JSON object: \(error)")
        }
    }

    /// The form in which a value is stored. Throws unless it is an object within the limit.
    func secretBytes() throws(KMSError) -> [UInt8] {
        guard case .object = self else {
            throw KMSError(.invalidRequest, "the value of a secret must be a JSON object")
        }
        let stored = bytes
        guard stored.count <= SecretLimits.valueBytes else {
            throw KMSError(
                .invalidRequest,
                "the value has \(stored.count) bytes as JSON, and the limit is \(SecretLimits.valueBytes): split it "
                    + "into several secrets")
        }
        return stored
    }

    /// Applies a merge patch (RFC 7396). Members keep their order, and new ones come last.
    package func merging(patch: JSON) -> JSON {
        guard case .object(let changes) = patch else { return patch }
        var members: [(key: String, value: JSON?)] = []
        var places: [[UInt8]: Int] = [:]
        if case .object(let present) = self {
            for member in present {
                places[Array(member.key.utf8)] = members.count
                members.append((member.key, member.value))
            }
        }
        for change in changes {
            let place = places[Array(change.key.utf8)] ?? members.count
            if place == members.count { members.append((change.key, nil)) }
            if case .null = change.value {
                members[place].value = nil
            } else {
                members[place].value = (members[place].value ?? .null).merging(patch: change.value)
            }
        }
        return .object(members.compactMap { member in member.value.map { (key: member.key, value: $0) } })
    }

    /// The names of an object with `null` in place of their values, down to `depth` levels. Zero stands for all levels.
    package func subkeys(depth: Int) -> JSON {
        guard case .object(let members) = self else { return .null }
        let names = members.map { member -> (key: String, value: JSON) in
            guard depth != 1, case .object(let inner) = member.value, !inner.isEmpty else { return (member.key, .null) }
            return (member.key, member.value.subkeys(depth: max(depth - 1, 0)))
        }
        return .object(names)
    }
}
