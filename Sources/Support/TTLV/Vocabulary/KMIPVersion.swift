/// A version of the protocol. Each message names its own.
package struct KMIPVersion: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let major: Int32
    package let minor: Int32

    package init(major: Int32, minor: Int32) {
        self.major = major
        self.minor = minor
    }

    /// Reads a Protocol Version, which may be one that nobody knows.
    package init(_ item: TTLVItem) throws(TTLVError) {
        major = try item.required(.protocolVersionMajor).integer()
        minor = try item.required(.protocolVersionMinor).integer()
    }

    package static let v10 = Self(major: 1, minor: 0)
    package static let v11 = Self(major: 1, minor: 1)
    package static let v12 = Self(major: 1, minor: 2)
    package static let v13 = Self(major: 1, minor: 3)
    package static let v14 = Self(major: 1, minor: 4)
    package static let v20 = Self(major: 2, minor: 0)
    /// The versions of this vocabulary, newest first.
    package static let known = [v20, v14, v13, v12, v11, v10]

    /// The version as a Protocol Version.
    package var item: TTLVItem {
        .structure(.protocolVersion, [.integer(.protocolVersionMajor, major), .integer(.protocolVersionMinor, minor)])
    }

    package var description: String { "\(major).\(minor)" }

    package static func < (left: Self, right: Self) -> Bool { (left.major, left.minor) < (right.major, right.minor) }
}
