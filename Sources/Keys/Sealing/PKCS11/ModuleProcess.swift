import CPlatform
import Files
import Glibc
import YAMLGuard

/// The process in which a PKCS #11 module runs, as its node sees it. It ends with this object.
final class ModuleProcess: Sendable {
    private let pid: pid_t
    private let channel: ModuleChannel
    private let timeout: Duration

    init(_ host: ModuleHost, environment: [String: String]) throws(SealError) {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw Self.notStarted(errno)
        }
        defer { close(ends[1]) }
        var pid: pid_t = 0
        let failure = Self.spawn(host.program, environment: environment, socket: ends[1], &pid)
        guard failure == 0 else {
            close(ends[0])
            throw Self.notStarted(failure)
        }
        self.pid = pid
        channel = ModuleChannel(descriptor: ends[0])
        timeout = host.timeout
    }

    deinit {
        // A moment to log out, since a device has few sessions and frees abandoned ones late.
        shutdown(channel.descriptor, Int32(SHUT_WR))
        _ = channel.wait(for: .milliseconds(500))
        close(channel.descriptor)
        kill(pid, SIGKILL)
        while waitpid(pid, nil, 0) < 0, errno == EINTR {}
    }

    /// One request and its answer. After an error other than `rejected` the process is of no more use.
    func call(_ operation: ModuleOperation, _ fields: [[UInt8]]) throws(SealError) -> [UInt8] {
        let ended = SealError(.unavailable, "the module's process has exited")
        guard channel.send(operation.rawValue, fields) else { throw ended }
        guard channel.wait(for: timeout) else {
            throw SealError(.unavailable, "the module did not answer within \(timeout.components.seconds) s")
        }
        guard let answer = channel.receive(), let content = answer.fields.first else { throw ended }
        if answer.tag == ModuleChannel.success { return content }
        let text = Excerpt.of(String(decoding: content, as: UTF8.self), atMost: 500)
        throw SealError(SealError.Code(rawValue: answer.tag) ?? .unavailable, text)
    }

    private static func notStarted(_ code: Int32) -> SealError {
        SealError(.unavailable, "no process can be started for the module: \(SystemError.phrase(for: code))")
    }

    /// Returns 0 or an error number. The process gets no descriptor of the node but its socket: a module's own output
    /// may hold secrets.
    private static func spawn(
        _ program: String, environment: [String: String], socket: Int32, _ pid: inout pid_t
    ) -> Int32 {
        var actions = posix_spawn_file_actions_t()
        var attributes = posix_spawnattr_t()
        guard posix_spawn_file_actions_init(&actions) == 0 else { return ENOMEM }
        defer { posix_spawn_file_actions_destroy(&actions) }
        guard posix_spawnattr_init(&attributes) == 0 else { return ENOMEM }
        defer { posix_spawnattr_destroy(&attributes) }
        var none = sigset_t()
        sigemptyset(&none)
        let results = [
            posix_spawn_file_actions_adddup2(&actions, socket, ModuleChannel.inherited),
            posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDWR, 0),
            posix_spawn_file_actions_adddup2(&actions, STDIN_FILENO, STDOUT_FILENO),
            posix_spawn_file_actions_adddup2(&actions, STDIN_FILENO, STDERR_FILENO),
            claviger_close_on_spawn(&actions, ModuleChannel.inherited + 1),
            posix_spawnattr_setsigmask(&attributes, &none),
            posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK)),
        ]
        if let failure = results.first(where: { $0 != 0 }) { return failure }
        let arguments: [UnsafeMutablePointer<CChar>?] = [strdup("claviger-pkcs11"), strdup(ModuleHost.argument)]
        let variables: [UnsafeMutablePointer<CChar>?] = variables(adding: environment).map { strdup($0) }
        defer { for text in arguments + variables { free(text) } }
        return posix_spawn(&pid, program, &actions, &attributes, arguments + [nil], variables + [nil])
    }

    private static func variables(adding added: [String: String]) -> [String] {
        var variables = added.map { "\($0.key)=\($0.value)" }
        var next = environ
        while let variable = next.pointee {
            let text = String(cString: variable)
            let name = String(text.prefix { $0 != "=" })
            if added[name] == nil, name != "NOTIFY_SOCKET" { variables.append(text) }
            next += 1
        }
        return variables
    }
}
