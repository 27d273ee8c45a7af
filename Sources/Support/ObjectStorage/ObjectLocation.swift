import Files
import FoundationEssentials
import Glibc
import RequestSigning

/// Where objects are: a directory of one machine, or a prefix in a bucket of one server. Its text names the place
/// wherever it is read, so it can be signed for.
package struct ObjectLocation: Hashable, Sendable, CustomStringConvertible {
    private enum Root: Hashable {
        case machine(String)
        case bucket(S3Bucket)
    }

    private let root: Root
    private let parts: [String]

    /// Takes a path, `file://HOST/PATH` or `s3://BUCKET/PREFIX?endpoint=https://HOST:PORT&region=REGION`, which may
    /// end in `&addressing=virtual`. On this machine symbolic links are followed, so that one directory has one text.
    package init(parsing text: String) throws(ObjectStoreError) {
        guard !text.isEmpty else { throw Self.mistake("is empty") }
        let scheme = text.prefix { $0.isASCII && ($0.isLetter || $0.isNumber) }
        guard text.dropFirst(scheme.count).hasPrefix("://") else {
            root = .machine(Self.machine)
            parts = try Self.resolve(text)
            return
        }
        let rest = text.dropFirst(scheme.count + 3)
        let authority = rest.prefix { $0 != "/" && $0 != "?" }
        let encoded = rest.dropFirst(authority.count).prefix { $0 != "?" }
        let query = rest.dropFirst(authority.count + encoded.count + 1)
        guard let path = PercentEncoding.decode(encoded) else {
            throw Self.mistake("has a % escape that is not valid UTF-8; write %25 for a literal percent sign")
        }
        switch scheme.lowercased() {
        case "file":
            guard !rest.contains("?"), !path.isEmpty, let host = PercentEncoding.decode(authority)?.lowercased() else {
                throw Self.mistake("does not have the form file://HOST/PATH")
            }
            let isHere = ["", "localhost", Self.machine].contains(host)
            root = .machine(isHere ? Self.machine : host)
            parts = try isHere ? Self.resolve(path) : Self.split(path)
        case "s3":
            root = .bucket(try S3Bucket(name: String(authority), query: query))
            parts = try Self.split(path)
        default:
            throw Self.mistake("begins with \(scheme)://, but must be a path, or begin with file:// or s3://")
        }
    }

    /// Printable ASCII without spaces, which parses to the same location.
    package var description: String {
        let path = parts.map { PercentEncoding.encode($0) }.joined(separator: "/")
        switch root {
        case .machine(let host): return "file://\(PercentEncoding.encode(host))/\(path)"
        case .bucket(let bucket):
            // Operators have signed texts without the style, so the default one is never spelled out.
            let style = bucket.addressing == .path ? "" : "&addressing=\(bucket.addressing.rawValue)"
            return "s3://\(bucket.name)/\(path)?endpoint=\(bucket.server)&region=\(bucket.region)\(style)"
        }
    }

    package var isDirectory: Bool { if case .machine = root { true } else { false } }

    /// The path of a directory on this machine; nil for any other location.
    package var localPath: String? { root == .machine(Self.machine) ? "/" + parts.joined(separator: "/") : nil }

    /// Whether the other location is this one or lies below it.
    package func contains(_ other: ObjectLocation) -> Bool {
        guard other.parts.starts(with: parts, by: { $0.utf8.elementsEqual($1.utf8) }) else { return false }
        // The region and the addressing style only shape requests.
        guard case .bucket(let ours) = root, case .bucket(let theirs) = other.root else { return root == other.root }
        return ours.name == theirs.name && ours.server == theirs.server
    }

    /// The store, which is not touched before its first use. A bucket's credentials are read anew by each call.
    ///
    /// - Parameters:
    ///   - role: chooses the credentials.
    ///   - environment: has or names a bucket's credentials and trusted authorities.
    package func open(
        for role: LocationRole = .backups, environment: [String: String] = ProcessInfo.processInfo.environment
    ) throws(ObjectStoreError) -> any ObjectStore {
        switch root {
        case .machine(let host):
            guard host == Self.machine else {
                throw ObjectStoreError(description, "is a directory on \(host), but this machine is \(Self.machine)")
            }
            return DirectoryStore(root: parts.map { "/" + $0 }.joined())
        case .bucket(let bucket):
            let credentials = try S3Credentials(for: role, of: bucket, environment: environment)
            let prefix = parts.map { $0 + "/" }.joined()
            return try S3Store(bucket: bucket, prefix: prefix, credentials: credentials, environment: environment)
        }
    }

    /// The text is left out, as people put passwords into URLs.
    static func mistake(_ problem: String) -> ObjectStoreError { ObjectStoreError("the location", problem) }

    private static let machine: String = {
        var name = [CChar](repeating: 0, count: 256)
        gethostname(&name, name.count - 1)
        return String(decoding: name.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self).lowercased()
    }()

    private static func split(_ path: String) throws(ObjectStoreError) -> [String] {
        guard !path.unicodeScalars.contains(where: ObjectName.isControl) else {
            throw mistake("has a control character")
        }
        let parts = ObjectName.parts(of: path).filter { !$0.isEmpty && $0 != "." }
        guard !parts.contains("..") else { throw mistake("contains a '..' that cannot be resolved") }
        return parts
    }

    /// The real path of as much as exists, and the rest as it is written.
    private static func resolve(_ path: String) throws(ObjectStoreError) -> [String] {
        guard !path.utf8.contains(0) else { throw mistake("has a control character") }
        let parts = ObjectName.parts(of: path)
        let start = parts.first == "" ? "/" : "./"
        for count in (0...parts.count).reversed() {
            guard let real = realpath(start + parts[..<count].joined(separator: "/"), nil) else { continue }
            defer { free(real) }
            guard let known = String(validatingCString: real) else {
                throw mistake("resolves to a path that is not UTF-8")
            }
            return try split(known + "/" + parts[count...].joined(separator: "/"))
        }
        throw mistake("is relative to a directory that cannot be found: \(SystemError.phrase)")
    }
}
