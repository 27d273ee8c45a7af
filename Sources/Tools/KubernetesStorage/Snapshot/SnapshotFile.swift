import Files
import FoundationEssentials
import Glibc

/// A regular file that is open for reading, and that no etcd is using.
final class SnapshotFile: RandomAccessBytes {
    let size: Int
    private let descriptor: Int32

    init(path: String) throws(InspectionFailure) {
        // Opening a named pipe would otherwise wait for a writer.
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw InspectionFailure("it cannot be opened: \(SystemError.phrase)") }
        var information = stat()
        guard fstat(file, &information) == 0, information.st_mode & S_IFMT == S_IFREG else {
            close(file)
            throw InspectionFailure(
                "it is not a regular file; name a saved snapshot, or the file member/snap/db of a data directory")
        }
        // etcd locks its file, and reuses pages while it runs. The lock is released at once, so that etcd can start.
        if flock(file, LOCK_SH | LOCK_NB) != 0, errno == EWOULDBLOCK {
            close(file)
            throw InspectionFailure("a running etcd is using it; use --etcd, or take a snapshot")
        }
        flock(file, LOCK_UN)
        size = Int(information.st_size)
        descriptor = file
    }

    deinit { close(descriptor) }

    func read(at offset: Int, count: Int) throws(InspectionFailure) -> Data {
        var bytes = Data(count: count)
        var done = 0
        while done < count {
            let length = bytes.withUnsafeMutableBytes {
                pread(descriptor, $0.baseAddress?.advanced(by: done), count - done, offset + done)
            }
            if length < 0, errno == EINTR { continue }
            guard length >= 0 else { throw InspectionFailure("it cannot be read: \(SystemError.phrase)") }
            guard length > 0 else { throw InspectionFailure("it became shorter while it was read; run again") }
            done += length
        }
        return bytes
    }
}
