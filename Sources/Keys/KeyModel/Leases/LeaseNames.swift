import Sovereignty

/// `mount/config/name`: how Vault's clients and policies name a database within its tenant.
package struct DatabasePath: Hashable, Sendable, CustomStringConvertible {
    /// What messages say of the names of databases and roles.
    package static let nameRule = "1 to 128 lowercase letters, digits and inner '-', '.' or '_'"

    package let mount: String
    package let name: String

    /// Throws `invalidRequest` with the rule that the text breaks.
    package init(parsing text: String) throws(KMSError) {
        let segments = text.pathSegments
        guard segments.count >= 3, segments[segments.count - 2] == "config", let name = segments.last,
            NameRules.isKeyPart(name), let mount = mountPath(of: segments.dropLast(2))
        else {
            throw KMSError(
                .invalidRequest,
                "a database is named placement/tenant/MOUNT/config/NAME, such as eu/acme/database/config/orders, and "
                    + "NAME has \(Self.nameRule)")
        }
        self.mount = mount
        self.name = name
    }

    /// What the paths of all databases of a mount begin with.
    package static func folder(in mount: String) -> String { "\(mount)/config/" }

    package var description: String { Self.folder(in: mount) + name }
}

/// `mount/creds/role/serial`, as in Vault.
package struct LeaseID: Hashable, Sendable, CustomStringConvertible {
    package let mount: String
    package let role: String
    package let serial: String

    /// Nil unless each part is well formed. The serial may be one that no node has drawn.
    package init?(_ text: String) {
        let segments = text.pathSegments
        let count = segments.count
        guard count >= 4, segments[count - 3] == "creds", NameRules.isKeyPart(segments[count - 2]),
            NameRules.isPrintable(segments[count - 1], 1...64), let mount = mountPath(of: segments.dropLast(3))
        else { return nil }
        self.mount = mount
        role = segments[count - 2]
        serial = segments[count - 1]
    }

    /// What the IDs of all leases of a mount begin with.
    package static func folder(in mount: String) -> String { "\(mount)/creds/" }

    /// The path that the lease was read from, which policies select.
    package var path: String { Self.folder(in: mount) + role }
    package var description: String { "\(path)/\(serial)" }
}

/// Nil unless the segments are exactly the path of a mount.
private func mountPath(of segments: ArraySlice<String>) -> String? {
    let text = segments.joined(separator: "/")
    return (try? MountPath(parsing: text))?.text == text ? text : nil
}

extension String {
    fileprivate var pathSegments: [String] {
        utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
    }
}
