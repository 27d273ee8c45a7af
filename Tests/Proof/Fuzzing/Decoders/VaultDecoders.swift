import HTTPServer
import KeyModel
import NIOCore
import NIOEmbedded
import NIOHTTP1
import StrictJSON
import VaultAPI

/// What the HTTP port reads of a request of the Vault API.
enum VaultDecoders {
    static let all =
        [requests, target, parameters, mountPath] + LoginDecoders.all + SecretDecoders.all + LeaseDecoders.all

    static let origin = "a caller of the HTTP port"

    static func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }

    static func seeds(_ texts: String...) -> [[UInt8]] { texts.map { Array($0.utf8) } }

    // MARK: The method LIST

    /// The complete requests of a connection, and whether an error has followed them.
    private struct Stream: Equatable {
        var requests: [[UInt8]] = []
        let isValid: Bool

        init(reads: [ArraySlice<UInt8>], rewrites: Bool = true) throws {
            let rewriter = MethodRewriter()
            let decoder = ByteToMessageHandler(HTTPRequestDecoder())
            let handlers: [any ChannelHandler] =
                rewrites ? [rewriter, decoder, MethodRewriter.Restorer(for: rewriter)] : [decoder]
            let channel = EmbeddedChannel(handlers: handlers)
            isValid = reads.allSatisfy { (try? channel.writeInbound(ByteBuffer(bytes: $0))) != nil }
            var current: [UInt8] = []
            while let part = try channel.readInbound(as: HTTPServerRequestPart.self) {
                switch part {
                case .head(let head): current = Array("\(head.method.rawValue) \(head.uri) ".utf8)
                case .body(let bytes): current += bytes.readableBytesView
                case .end: requests.append(current)
                }
            }
            _ = try? channel.finish()
        }
    }

    private static let requests = FuzzedDecoder(
        "http-requests", from: origin, shape: .text, limit: 1024,
        seeds: {
            let list = "LIST /v1/a HTTP/1.1\r\nhost: a\r\n\r\n"
            let sized = "POST /b HTTP/1.1\r\ncontent-length: 9\r\n\r\n\r\n\r\nLIST "
            let chunked = "PUT /c HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n7\r\n\r\n\r\nLIS\r\n0\r\na: b\r\n\r\n"
            return seeds(list + list, sized + list, chunked + "\r\n" + list + sized)
        },
        examine: { input in
            let whole = try Stream(reads: [input[...]])
            guard try Stream(reads: input.indices.map { input[$0...$0] }) == whole else {
                throw FuzzFinding("the requests depend on how the bytes arrive")
            }
            guard try whole.requests.starts(with: Stream(reads: [input[...]], rewrites: false).requests) else {
                throw FuzzFinding("a request with a known method was changed")
            }
            return whole.isValid ? .accepted : .refused
        })

    // MARK: Targets and bodies

    private static let target = FuzzedDecoder(
        "vault-target", from: origin, shape: .text, limit: 4096,
        seeds: { seeds("secret/data/shop/db?version=2", "secret//./metadata/%C3%A9%2Fa/?list=true&a=b+c") },
        examine: { input in
            let path = input.prefix { $0 != UInt8(ascii: "?") }
            let query = text(input.dropFirst(path.count + 1))
            guard let target = try? VaultTarget(method: .GET, path: "/v1/" + text(path), query: query) else {
                return .refused
            }
            for segment in target.segments.map({ Array($0.utf8) }) {
                let isPlain = segment.allSatisfy { $0 >= 0x20 && $0 != 0x7f && $0 != UInt8(ascii: "/") }
                guard isPlain, !seeds("", ".", "..").contains(segment) else {
                    throw FuzzFinding("a segment could lead to another path")
                }
            }
            // Rights are decided on this form, so it must stand for itself.
            let escaped = target.path.utf8.flatMap { $0 == UInt8(ascii: "%") ? Array("%25".utf8) : [$0] }
            let again = try VaultTarget(method: .GET, path: "/v1/" + text(escaped), query: nil)
            guard again.path.utf8.elementsEqual(target.path.utf8) else { throw FuzzFinding("a clean path changes") }
            return .accepted
        })

    /// Reads the field `a` as every type. No error may quote its value.
    private static let parameters = FuzzedDecoder(
        "vault-parameters", from: origin, shape: .text,
        seeds: {
            let values = [#""1h30m""#, "7", #""true""#, #""AQID""#, #"[1,"2"]"#, #"{"b":"canary"}"#, #""canary""#]
            return values.map { Array(#"{"a":\#($0)}"#.utf8) } + seeds("null")
        },
        examine: { input in
            guard let fields = try? VaultParameters(parsing: input) else { return .refused }
            let readers: [(String) throws -> Any?] = [
                fields.text, fields.bool, fields.integer, fields.seconds, fields.bytes, fields.texts, fields.integers,
                fields.object, fields.array, fields.textMembers,
            ]
            for read in readers {
                do {
                    _ = try read("a")
                } catch {
                    guard !"\(error)".contains("canary") else { throw FuzzFinding("an error quotes a value") }
                }
            }
            guard (try? fields.seconds("a")) ?? 0 >= 0 else { throw FuzzFinding("a duration is negative") }
            return .accepted
        })

    private static let mountPath = FuzzedDecoder(
        "mount-path", from: origin, shape: .text, isCanonical: false, seeds: { seeds("kv", "/teams/shop-1/") },
        decode: { try MountPath(parsing: text($0)) }, encode: { Array($0.text.utf8) })
}
