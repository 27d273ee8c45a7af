import Glibc

/// A path from which a database's library reads the authorities of its server. It is valid while this object lives.
package final class AuthorityFile {
    package let path: String
    /// Of a copy; negative for the configured file.
    private let descriptor: Int32

    init(path: String) {
        self.path = path
        descriptor = -1
    }

    /// A copy in memory that has no name, because the libraries read authorities only from files. Nil if the machine
    /// has no shared memory.
    init?(copying bytes: [UInt8]) {
        let name = "/claviger-\(UInt64.random(in: .min ... .max))"
        let copy = shm_open(name, O_RDWR | O_CREAT | O_EXCL, 0o600)
        guard copy >= 0 else { return nil }
        shm_unlink(name)
        guard write(copy, bytes, bytes.count) == bytes.count else {
            close(copy)
            return nil
        }
        path = "/proc/self/fd/\(copy)"
        descriptor = copy
    }

    deinit { if descriptor >= 0 { close(descriptor) } }
}
