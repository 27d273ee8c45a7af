/// The names that mean the same in a directory and in a bucket, and cannot lead out of either.
enum ObjectName {
    /// What a file's name begins with until it is whole.
    static let temporaryPrefix = ".tmp-"

    static func isControl(_ scalar: Unicode.Scalar) -> Bool { scalar.properties.generalCategory == .control }

    /// The parts between slashes. Splits bytes, since a combining mark makes one character with the slash before it.
    static func parts(of path: String) -> [String] {
        path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
    }

    static func isValid(_ name: String) -> Bool {
        !name.unicodeScalars.contains(where: isControl)
            && parts(of: name).allSatisfy { !["", ".", ".."].contains($0) && !$0.hasPrefix(temporaryPrefix) }
    }

    static func check(_ name: String) throws(ObjectStoreError) {
        guard isValid(name) else { throw ObjectStoreError("'\(name)'", "is not a valid object name") }
    }

    static func check(prefix: String) throws(ObjectStoreError) {
        guard prefix.hasSuffix("/"), isValid(String(prefix.dropLast())) else {
            throw ObjectStoreError("'\(prefix)'", "is not a valid prefix, which is an object name followed by a slash")
        }
    }
}
