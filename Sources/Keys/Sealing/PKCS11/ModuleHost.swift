import Bytes
import CPKCS11
import CPlatform
import Glibc
import KeyCrypto

/// The program that loads PKCS #11 modules, so that one that crashes or hangs takes no node with it.
package struct ModuleHost: Sendable {
    /// The only argument of a program that is to call `serve`.
    package static let argument = "--serve-pkcs11"

    let program: String
    /// The longest wait for one answer.
    let timeout: Duration

    /// The node's own program unless another is named: it is of the same version even after a package was upgraded.
    package init(program: String = "/proc/self/exe", timeout: Duration = .seconds(10)) {
        self.program = program
        self.timeout = timeout
    }

    /// Answers the node that started this process, until that hangs up.
    package static func serve() -> Never {
        guard claviger_forbid_dumps() == 0 else { _exit(1) }
        claviger_name_thread("claviger-pkcs11")
        let channel = ModuleChannel(descriptor: ModuleChannel.inherited)
        var session: TokenSession?
        while var request = channel.receive() {
            // A module that hangs must not outlive a node that was killed meanwhile.
            alarm(60)
            var reply: (tag: UInt8, content: [UInt8])
            do throws(SealError) {
                reply = (ModuleChannel.success, try perform(request.tag, request.fields, in: &session))
            } catch {
                reply = (error.code.rawValue, Array(error.description.utf8.prefix(1024)))
            }
            alarm(0)
            let isSent = channel.send(reply.tag, [reply.content])
            reply.content.wipe()
            for index in request.fields.indices { request.fields[index].wipe() }
            if !isSent { break }
        }
        alarm(10)
        session?.close()
        _exit(0)
    }

    private static func perform(
        _ tag: UInt8, _ fields: [[UInt8]], in session: inout TokenSession?
    ) throws(SealError) -> [UInt8] {
        switch (ModuleOperation(rawValue: tag), session, fields.count) {
        case (.logIn, nil, 4):
            let texts = fields.prefix(2).map { String(decoding: $0, as: UTF8.self) }
            let opened = try TokenSession(module: texts[0], token: texts[1])
            session = opened
            try opened.logIn(pin: fields[3], wasRefused: fields[2] == [1])
            return []
        case (.findKeys, let session?, 3):
            let keys = try session.keys(of: kind(fields[0]), label: fields[1], id: fields[2])
            return keys.flatMap { [UInt8](bigEndian: UInt64($0)) }
        case (.identify, let session?, 1): return session.attribute(CKA_ID, of: try handle(fields[0])) ?? []
        case (.encrypt, let session?, 4):
            let former = fields[2].first.flatMap(Mechanism.init)
            let key = try handle(fields[0])
            return try session.encrypt(fields[3], under: key, of: kind(fields[1]), preferring: former).encoded
        case (.decrypt, let session?, 2):
            return try session.decrypt(TokenCiphertext(parsing: fields[1]), with: handle(fields[0]))
        default: throw unknownRequest
        }
    }

    private static let unknownRequest = SealError(.refused, "the module's process received an unknown request")

    private static func kind(_ field: [UInt8]) throws(SealError) -> TokenKeyKind {
        guard let kind = field.first.flatMap(TokenKeyKind.init) else { throw unknownRequest }
        return kind
    }

    private static func handle(_ field: [UInt8]) throws(SealError) -> CK_OBJECT_HANDLE {
        var reader = ByteReader(field)
        guard let number = reader.integer(UInt64.self) else { throw unknownRequest }
        return CK_OBJECT_HANDLE(truncatingIfNeeded: number)
    }
}
