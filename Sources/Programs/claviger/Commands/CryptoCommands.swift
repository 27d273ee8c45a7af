import ArgumentParser
import ClientAPI
import Glibc
import ProgramSupport

/// `claviger encrypt`
struct EncryptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "encrypt", abstract: "Encrypts standard input to standard output, raw bytes both.")

    @OptionGroup var key: KeyOptions

    @Option(
        name: .customLong("context"),
        help: ArgumentHelp("What decrypting must bring again, repeated for more.", valueName: "k=v"))
    var context: [NamedValue] = []

    func run() async throws {
        let context = try NamedValue.dictionary(context)
        let plaintext = try StandardInput.read()
        let answer = try await key.federation.use {
            try await $0.encrypt(key: key.name, plaintext: plaintext, context: context)
        }
        try Console.emit(Array(answer.ciphertext))
    }
}

/// `claviger decrypt`
struct DecryptCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "decrypt", abstract: "Decrypts standard input to standard output, raw bytes both.")

    @OptionGroup var federation: FederationOptions

    @Option(
        name: .customLong("context"),
        help: ArgumentHelp("What encrypting was given, repeated for more.", valueName: "k=v"))
    var context: [NamedValue] = []

    func run() async throws {
        let context = try NamedValue.dictionary(context)
        let ciphertext = try StandardInput.read()
        let answer = try await federation.use { try await $0.decrypt(ciphertext: ciphertext, context: context) }
        try Console.emit(Array(answer.plaintext))
    }
}

/// The whole of standard input.
enum StandardInput {
    /// Far above what a node takes in one call, in bytes.
    static let limit = 1 << 20

    static func read() throws -> [UInt8] {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16 * 1024)
        while true {
            let count = Glibc.read(STDIN_FILENO, &chunk, chunk.count)
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw CommandFailure("standard input cannot be read") }
            if count == 0 { return bytes }
            bytes += chunk[..<count]
            guard bytes.count <= limit else { throw CommandFailure("standard input has more than \(limit) bytes") }
        }
    }
}
