package import ClientAPI
import Glibc

/// A file, or standard input, that is read part by part.
package final class MessageFile {
    private static let partSize = 256 * 1024

    private let descriptor: Int32
    private let path: String?

    /// Nil stands for standard input.
    package init(path: String?) throws(ClientError) {
        let descriptor = path.map { open($0, O_RDONLY | O_CLOEXEC) } ?? STDIN_FILENO
        guard descriptor >= 0 else { throw Self.failure(of: path, code: errno) }
        self.descriptor = descriptor
        self.path = path
    }

    deinit { if path != nil { close(descriptor) } }

    /// The next bytes, or nil at the end.
    package func next() throws(ClientError) -> [UInt8]? {
        while true {
            var code: Int32 = 0
            let part = [UInt8](unsafeUninitializedCapacity: Self.partSize) { buffer, filled in
                let count = read(descriptor, buffer.baseAddress, Self.partSize)
                if count < 0 { code = errno }
                filled = max(0, count)
            }
            if code == 0 { return part.isEmpty ? nil : part }
            guard code == EINTR else { throw Self.failure(of: path, code: code) }
        }
    }

    private static func failure(of path: String?, code: Int32) -> ClientError {
        ClientError(.invalidRequest, "\(path ?? "standard input") cannot be read: \(String(cString: strerror(code)))")
    }
}
