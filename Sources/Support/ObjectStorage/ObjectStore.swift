/// Named objects in a directory or a bucket. A name is a relative path such as `eu/chunks/0a1b`.
package protocol ObjectStore: Sendable {
    /// Makes or replaces an object: whole or not at all, and durable when this returns.
    func put(_ bytes: [UInt8], as name: String) async throws(ObjectStoreError)

    /// The bytes of an object, nil if there is none. More than `limit` bytes are refused.
    func get(_ name: String, limit: Int) async throws(ObjectStoreError) -> [UInt8]?

    /// All objects below a prefix that ends in `/`, at any depth, by their whole names and sorted by them.
    func list(prefix: String) async throws(ObjectStoreError) -> [(name: String, size: Int)]

    /// Removes an object if it is there. A file is overwritten first; a bucket loses every version, or this throws.
    func remove(_ name: String) async throws(ObjectStoreError)

    /// Ends the connections that are kept.
    func close() async
}

/// Why a location is not taken, or a store did not do what was asked: one sentence that begins with the place.
package struct ObjectStoreError: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String
    /// S3's code, such as `AccessDenied`, if a server gave one.
    package let code: String?

    package init(_ place: String, _ problem: String, code: String? = nil) {
        // Servers and file names have a say in this text, and terminals obey control characters.
        let scalars = "\(place): \(problem)".unicodeScalars.map { ObjectName.isControl($0) ? "?" : $0 }
        description = String(String.UnicodeScalarView(scalars))
        self.code = code
    }
}
