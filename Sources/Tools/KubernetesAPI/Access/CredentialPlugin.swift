import CPlatform
import Files
import FoundationEssentials
import Glibc
import StrictJSON
import TextArmor
import Transport
import YAMLGuard

/// The program that a kubeconfig names under `exec`. It prints a token or a client certificate.
struct CredentialPlugin {
    /// Whether the program gets the terminal's input.
    private enum InteractiveMode: String, CaseIterable {
        case never = "Never"
        case ifAvailable = "IfAvailable"
        case always = "Always"
    }

    private struct Answer: Decodable {
        struct Status: Decodable {
            let token: String?
            let clientCertificateData: String?
            let clientKeyData: String?
            let expirationTimestamp: String?
        }

        let status: Status
    }

    private static let extensionName = "client.authentication.k8s.io/exec"
    private static let maximumOutputBytes = 1 << 20
    /// A person may have to log in with a browser meanwhile.
    private static let patience = Duration.seconds(300)

    private let command: String
    private let arguments: [String]
    private let installHint: String?
    private let mode: InteractiveMode
    private let isInteractive: Bool
    private var environment: [String: String]

    init(_ value: YAMLValue, cluster: YAMLFields, authorities: String?, environment: [String: String]) throws {
        let fields = try value.supported(
            "apiVersion", "command", "args", "env", "installHint", "interactiveMode", "provideClusterInfo")
        let program = try fields.required("command")
        command = try program.text().contains("/") ? program.filePath() : program.text()
        arguments = try fields.optional("args")?.items().map { try $0.writtenText() } ?? []
        installHint = try fields.optional("installHint")?.text()
        mode = try fields.optional("interactiveMode")?.word() ?? .ifAvailable
        isInteractive = mode != .never && isatty(STDIN_FILENO) == 1
        self.environment = environment
        for variable in try fields.optional("env")?.items() ?? [] {
            let pair = try variable.fields("name", "value")
            self.environment[try pair.required("name").text()] = try pair.required("value").writtenText()
        }
        let wantsCluster = try fields.optional("provideClusterInfo")?.isTrue() == true
        let information = wantsCluster ? try Self.information(about: cluster, authorities: authorities) : nil
        let request = JSON([
            "apiVersion": .string(try fields.required("apiVersion").text()), "kind": .string("ExecCredential"),
            "spec": JSON(["interactive": .bool(isInteractive), "cluster": information]),
        ])
        self.environment["KUBERNETES_EXEC_INFO"] = String(decoding: request.bytes, as: UTF8.self)
    }

    /// What `provideClusterInfo` tells the program. Its `config` is the cluster's extension for plugins.
    private static func information(about cluster: YAMLFields, authorities: String?) throws -> JSON {
        let extensions = try cluster.optional("extensions")?.items() ?? []
        let own = try extensions.first { try $0.member("name")?.text() == extensionName }
        let omitsCompression = try cluster.optional("disable-compression")?.isTrue() == true
        return JSON([
            "server": .string(try cluster.required("server").text()),
            "tls-server-name": try cluster.optional("tls-server-name").map { .string(try $0.text()) },
            "certificate-authority-data": authorities.map { .string(Data($0.utf8).base64EncodedString()) },
            "disable-compression": omitsCompression ? .bool(true) : nil,
            "config": try own?.members().first { $0.key == "extension" }?.value.json(),
        ])
    }

    func run() throws -> UserCredentials {
        guard mode != .always || isInteractive else {
            throw failure("has interactiveMode Always, and standard input is no terminal; run the command in one")
        }
        let printed = Data(try output())
        let status = (try? JSONDecoder().decode(Answer.self, from: printed))?.status
        var credentials = UserCredentials()
        if let token = status?.token, !token.isEmpty {
            credentials.token = try ClusterAccess.token(token, source: command)
        }
        let certificate = status?.clientCertificateData ?? ""
        let key = status?.clientKeyData ?? ""
        guard certificate.isEmpty == key.isEmpty else {
            throw failure("printed a client certificate or a key, but not both")
        }
        if !key.isEmpty { credentials.identity = (PEMText(certificate, name: command), PEMText(key, name: command)) }
        credentials.expiry = status?.expirationTimestamp.flatMap { try? Date($0, strategy: .iso8601) }
        guard credentials.token != nil || credentials.identity != nil else {
            throw failure("printed no ExecCredential with a token or a client certificate")
        }
        return credentials
    }

    private func failure(_ problem: String) -> KubernetesFailure {
        KubernetesFailure("the kubeconfig's credential plugin \(Excerpt.of(command, atMost: 200)) \(problem)")
    }

    private func output() throws(KubernetesFailure) -> [UInt8] {
        var ends: [Int32] = [0, 0]
        guard pipe(&ends) == 0 else { throw failure("cannot be started: \(SystemError.phrase)") }
        defer { close(ends[0]) }
        var pid: pid_t = 0
        let code = spawn(writingTo: ends[1], &pid)
        close(ends[1])
        guard code == 0 else {
            let hint = installHint.map { ". \(Excerpt.of($0, atMost: 500))" } ?? ""
            throw failure("cannot be started: \(SystemError.phrase(for: code))\(hint)")
        }
        let bytes = Self.readAll(ends[0])
        if bytes == nil { kill(pid, SIGKILL) }
        var status: Int32 = 0
        while waitpid(pid, &status, 0) < 0, errno == EINTR {}
        guard let bytes else { throw failure("printed more than 1 MiB, or did not end within 5 minutes") }
        guard status == 0 else { throw failure("has failed; check that 'kubectl get --raw /version' works") }
        return bytes
    }

    /// Returns 0 or an error number. The program shares standard error, where it asks its questions.
    private func spawn(writingTo output: Int32, _ pid: inout pid_t) -> Int32 {
        var actions = posix_spawn_file_actions_t()
        guard posix_spawn_file_actions_init(&actions) == 0 else { return ENOMEM }
        defer { posix_spawn_file_actions_destroy(&actions) }
        var attributes = posix_spawnattr_t()
        guard posix_spawnattr_init(&attributes) == 0 else { return ENOMEM }
        defer { posix_spawnattr_destroy(&attributes) }
        // Threads of the task pool block signals, and Ctrl-C must reach the program.
        var unblocked = sigset_t()
        sigemptyset(&unblocked)
        let results = [
            isInteractive ? 0 : posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0),
            posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO),
            claviger_close_on_spawn(&actions, STDERR_FILENO + 1),
            posix_spawnattr_setsigmask(&attributes, &unblocked),
            posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK)),
        ]
        if let code = results.first(where: { $0 != 0 }) { return code }
        let words: [UnsafeMutablePointer<CChar>?] = ([command] + arguments).map { strdup($0) }
        let variables: [UnsafeMutablePointer<CChar>?] = environment.map { strdup("\($0.key)=\($0.value)") }
        defer { for text in words + variables { free(text) } }
        return posix_spawnp(&pid, command, &actions, &attributes, words + [nil], variables + [nil])
    }

    /// Nil if the output is too long or takes too long.
    private static func readAll(_ descriptor: Int32) -> [UInt8]? {
        let deadline = ContinuousClock.now + patience
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16 << 10)
        while bytes.count <= maximumOutputBytes, ContinuousClock.now < deadline {
            var ready = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&ready, 1, 1000) > 0 else { continue }
            let count = read(descriptor, &chunk, chunk.count)
            if count == 0 { return bytes }
            bytes += chunk.prefix(max(count, 0))
        }
        return nil
    }
}
