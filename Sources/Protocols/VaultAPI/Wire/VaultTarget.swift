import Bytes
package import HTTPFormats
package import NIOHTTP1

/// What a request does with its path. PUT and POST are one, and a list has two spellings.
package enum VaultMethod: Hashable, Sendable {
    case read, list, write, patch, delete
}

/// The method, path and query of a request, decoded once. Routes and rights see only this form.
package struct VaultTarget: Sendable {
    package static let maximumPathBytes = 2048
    private static let maximumQueryFields = 64
    private static let slash = UInt8(ascii: "/")

    package let method: VaultMethod
    /// The path behind `/v1/`. No segment is empty, `.` or `..`, and none has a slash or a control character.
    package let segments: [String]
    package let endsInSlash: Bool
    /// In their order, with repeated names.
    package let query: [(name: String, value: String)]

    /// `path` and `query` are percent-encoded, and `path` begins with `/v1/`.
    package init(method: HTTPMethod, path: String, query: String?) throws(VaultError) {
        let decoded = try Self.decode(path.utf8.dropFirst(VaultWire.pathPrefix.utf8.count), in: "path")
        segments = try Self.segments(of: decoded)
        endsInSlash = decoded.last == Self.slash
        self.query = try Self.fields(of: query ?? "")
        self.method = try Self.method(method, list: self.query.first { $0.name == "list" }?.value)
    }

    package var path: String { segments.joined(separator: "/") }

    /// Throws for a slash at the end, which is often all that is left of a variable without a value.
    func refuseFolder() throws(VaultError) {
        guard endsInSlash else { return }
        let isWrite = method == .write || method == .patch
        throw .invalid(
            isWrite ? "cannot write to a path ending in '/'" : "a path that ends in '/' is a folder: name an item in it"
        )
    }

    private static func method(_ method: HTTPMethod, list: String?) throws(VaultError) -> VaultMethod {
        switch method {
        case .PUT, .POST: return .write
        case .PATCH: return .patch
        case .DELETE: return .delete
        case .RAW(value: "LIST"): return .list
        case .GET, .HEAD:
            guard let list, !list.isEmpty else { return .read }
            guard let isList = Bool(vaultText: list) else { throw .invalid("the parameter list must be true or false") }
            return isList ? .list : .read
        default: throw .unsupportedMethod
        }
    }

    private static func segments(of path: [UInt8]) throws(VaultError) -> [String] {
        guard path.count <= maximumPathBytes else { throw .invalid("the path exceeds \(maximumPathBytes) bytes") }
        guard path.allSatisfy({ $0 >= 0x20 && $0 != 0x7f }) else { throw .invalid("the path has a control character") }
        var segments: [String] = []
        for bytes in path.split(separator: slash) where !bytes.elementsEqual(".".utf8) {
            // A proxy in front may have judged the path as it was sent, so it is not resolved to another one.
            guard !bytes.elementsEqual("..".utf8) else { throw .invalid("the path may not contain '..'") }
            segments.append(try text(of: bytes, in: "path"))
        }
        return segments
    }

    private static func fields(of query: String) throws(VaultError) -> [(name: String, value: String)] {
        let spaced = query.utf8.map { $0 == UInt8(ascii: "+") ? UInt8(ascii: " ") : $0 }
        let fields = spaced.split(separator: UInt8(ascii: "&"))
        guard fields.count <= maximumQueryFields else {
            throw .invalid("the query has more than \(maximumQueryFields) parameters")
        }
        return try fields.map { field throws(VaultError) in
            let name = field.prefix { $0 != UInt8(ascii: "=") }
            let value = field.dropFirst(name.count + 1)
            return (
                try text(of: decode(name, in: "query"), in: "query"),
                try text(of: decode(value, in: "query"), in: "query")
            )
        }
    }

    private static func decode(_ encoded: some Sequence<UInt8>, in part: String) throws(VaultError) -> [UInt8] {
        var decoded: [UInt8] = []
        var bytes = encoded.makeIterator()
        while let byte = bytes.next() {
            guard byte == UInt8(ascii: "%") else {
                decoded.append(byte)
                continue
            }
            guard let high = bytes.next().flatMap(Hexadecimal.value(of:)),
                let low = bytes.next().flatMap(Hexadecimal.value(of:))
            else { throw .invalid("the \(part) has a '%' without two hexadecimal digits; write it as %25") }
            decoded.append(high << 4 | low)
        }
        return decoded
    }

    private static func text(of bytes: some Sequence<UInt8>, in part: String) throws(VaultError) -> String {
        guard let text = String(validating: bytes, as: UTF8.self) else { throw .invalid("the \(part) is not UTF-8") }
        return text
    }
}

extension Bool {
    /// Reads the spellings that Go's `strconv.ParseBool` accepts.
    init?(vaultText text: String) {
        switch text {
        case "1", "t", "T", "true", "TRUE", "True": self = true
        case "0", "f", "F", "false", "FALSE", "False": self = false
        default: return nil
        }
    }
}
