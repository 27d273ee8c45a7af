import Files
import Glibc
import Sovereignty
import Synchronization

/// Credentials, and when to replace them.
struct Lease<Value: Sendable>: Sendable {
    let value: Value
    let renewAt: ContinuousClock.Instant

    /// `seconds` is the life that is left. Credentials with none serve one call.
    init(_ value: Value, seconds: Int64) {
        self.value = value
        renewAt = .now + .seconds(min(max(seconds, 0), 86_400)) / 2
    }
}

/// Keeps credentials for half their life.
final class CredentialCache<Value: Sendable>: Sendable {
    private let lease = Mutex<Lease<Value>?>(nil)

    /// Returns the credentials that were kept.
    @discardableResult func forget() -> Value? { lease.withLock { $0.take()?.value } }

    /// Makes a call with credentials. If the service refuses those, it gets new ones, once.
    func call(
        fetch: () throws(SealError) -> Lease<Value>, isRefusal: (ServiceAnswer) -> Bool,
        _ send: (Value) throws(SealError) -> ServiceAnswer
    ) throws(SealError) -> ServiceAnswer {
        let answer = try send(current(fetch))
        guard isRefusal(answer) else { return answer }
        forget()
        return try send(current(fetch))
    }

    private func current(_ fetch: () throws(SealError) -> Lease<Value>) throws(SealError) -> Value {
        if let kept = lease.withLock({ $0 }), .now < kept.renewAt { return kept.value }
        let fresh = try fetch()
        lease.withLock { $0 = fresh }
        return fresh.value
    }
}

/// A file with a token, which the platform replaces from time to time.
enum TokenFile {
    private static let limit = 64 << 10

    static func isToken(_ text: String) -> Bool { NameRules.isPrintable(text, 1...limit) }

    static func read(_ path: String) throws(SealError) -> String { try read(path, limit: limit) }

    static func read(_ path: String, limit: Int) throws(SealError) -> String {
        try RegularFile.check(path)
        var text = try SealError.catching { try TextFile.read(path, limit: limit, droppingMark: true) }
            .drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        guard isToken(String(text)) else {
            throw SealError(.unavailable, "\(path) must contain a token on one line, and nothing else")
        }
        return String(text)
    }
}

/// Opening a pipe would block the call, and with it every later seal command.
enum RegularFile {
    /// A missing file passes, because its reader has the better error.
    static func check(_ path: String) throws(SealError) {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG else { return }
        throw SealError(.unavailable, "\(path) must be a regular file, and not a folder, a pipe or a device")
    }
}

/// The variables by which a platform tells a workload its identity.
enum PlatformVariable {
    static func value(_ name: String) -> String? {
        getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// A value that is sent in a header.
    static func token(_ name: String) throws(SealError) -> String? {
        guard let text = value(name) else { return nil }
        guard TokenFile.isToken(text) else {
            throw SealError(.denied, "the variable \(name) must contain a token on one line, and nothing else")
        }
        return text
    }

    /// The value of the seals file, or else that of the variable.
    static func require(_ name: String, unless written: String?, field: String) throws(SealError) -> String {
        guard let text = written ?? value(name) else {
            throw SealError(.denied, "the seal has no field '\(field)', and the variable \(name) is not set; set one")
        }
        return text
    }
}
