/// Named objects in a directory or a bucket. A name is a relative path such as `eu/chunks/0a1b`.
package protocol ObjectStore: Sendable {
    /// Makes or replaces an object: whole or not at all, and durable when this returns.
    func put(_ bytes: [UInt8], as name: String) async throws(ObjectStoreError)

    /// The bytes of an object, nil if there is none. More than `limit` bytes are refused.
    func get(_ name: String, limit: Int) async throws(ObjectStoreError) -> [UInt8]?

    /// All objects below a prefix that ends in `/`, at any depth, by their whole names and sorted by them.
    func objects(prefix: String) async throws(ObjectStoreError) -> [StoredObject]

    /// Everything below a prefix that `remove` would still have work with: objects, versions behind a delete marker,
    /// and files of interrupted writes. Folders below the prefix that the caller may not read are left out.
    func traces(prefix: String) async throws(ObjectStoreError) -> ObjectTraces

    /// Removes an object if it is there. A file is overwritten first; a bucket loses every version, or this throws.
    func remove(_ name: String) async throws(ObjectStoreError)

    /// Ends the connections that are kept.
    func close() async
}

extension ObjectStore {
    /// The names and sizes of `objects(prefix:)`.
    package func list(prefix: String) async throws(ObjectStoreError) -> [(name: String, size: Int)] {
        try await objects(prefix: prefix).map { ($0.name, $0.size) }
    }
}

/// An entry of a listing.
package struct StoredObject: Hashable, Sendable {
    package let name: String
    package let size: Int
    /// When it was last written, in milliseconds since 1970 by the store's own clock. Nil if the store does not say.
    package let writtenAt: Int64?
}

/// What a store still keeps below a prefix.
package struct ObjectTraces: Hashable, Sendable {
    /// Sorted, and each name once.
    package let names: [String]
    /// A sentence about copies that this kind of store may keep where no listing shows them.
    package let warning: String?

    init(names: [String], warning: String? = nil) {
        self.names = Set(names).sorted()
        self.warning = warning
    }
}

/// What a location is opened for. Each role can have credentials of its own.
package enum LocationRole: String, Sendable, CaseIterable {
    case backups, shares

    /// The environment variable that names the role's credentials file.
    package var credentialsVariable: String { "CLAVIGER_\(rawValue.uppercased())_CREDENTIALS" }
}

/// Why a location is not taken, or a store did not do what was asked: one sentence that begins with the place.
package struct ObjectStoreError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String
    /// S3's code, such as `AccessDenied`, if a server gave one.
    package let code: String?
    /// The HTTP status, if a server has answered with this error.
    package let status: UInt?

    package init(_ place: String, _ problem: String, code: String? = nil, status: UInt? = nil) {
        // Servers and file names have a say in this text, and terminals obey control characters.
        let unsafe: [Unicode.GeneralCategory] = [.control, .format, .lineSeparator, .paragraphSeparator]
        let scalars = "\(place): \(problem)".unicodeScalars.map {
            unsafe.contains($0.properties.generalCategory) ? "?" : $0
        }
        description = String(String.UnicodeScalarView(scalars))
        self.code = code
        self.status = status
    }
}
