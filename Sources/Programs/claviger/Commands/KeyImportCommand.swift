import Administration
import ArgumentParser
import FoundationEssentials
import KeyFormats
import KeyJobs
import ProgramSupport

extension KeyCommand {
    struct Import: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Imports a key, or a new version, from wrapped material on standard input or from --material.")

        @OptionGroup var key: KeyOptions

        @Option(
            help: ArgumentHelp(
                "The algorithm, such as ecdsa-p256, rsa-3072 or hmac-sha256. The default is aes-256, or the key's "
                    + "algorithm with --new-version.")
        )
        var algorithm: String?

        @Option(help: "The purpose of an RSA key: sign or encrypt.")
        var purpose: String?

        @Flag(help: "Allows the key to be exported with an approval.")
        var exportable = false

        @OptionGroup var tags: TagOptions

        @Flag(help: "Adds a version to a key that was imported, and makes it the primary one.")
        var newVersion = false

        @OptionGroup var expected: KeyGeneration

        @Option(help: ArgumentHelp("A key of the same placement whose purpose is import.", valueName: "name"))
        var wrappingKey: String

        @Option(
            help: ArgumentHelp(
                "A file with an AES or HMAC secret, or with a private key in PEM, DER, JWK or OpenSSH format. Use - "
                    + "for standard input. The material is wrapped on this machine.",
                valueName: "file"))
        var material: String?

        @Option(
            help: ArgumentHelp(
                "The encoding of an AES or HMAC secret in --material: raw (the default), text (one line, without its "
                    + "line ending), hex or base64.",
                valueName: "encoding"))
        var materialEncoding: String?

        @Option(
            help: ArgumentHelp(
                "When the material expires, such as 2031-05-01 or 2031-05-01T12:00:00Z.", valueName: "date"),
            transform: DateArgument.parse)
        var expires: DateArgument?

        private var encoding: SymmetricMaterial.Encoding? {
            materialEncoding.flatMap { SymmetricMaterial.Encoding(rawValue: $0.lowercased()) }
        }

        func validate() throws {
            if materialEncoding != nil, encoding == nil {
                throw ValidationError("--material-encoding must be one of raw, text, hex, base64")
            }
            if materialEncoding != nil, material == nil {
                throw ValidationError("--material-encoding requires --material")
            }
            if expected.generation != 0, !newVersion { throw ValidationError("--generation requires --new-version") }
            let hasTags = try !tags.dictionary().isEmpty
            if newVersion, purpose != nil || exportable || hasTags {
                throw ValidationError(
                    "--new-version cannot be combined with --purpose, --exportable or tags, which apply to the whole "
                        + "key")
            }
        }

        func run() async throws {
            var order = KeyImport(key.name, wrappingKey: wrappingKey)
            order.algorithm = algorithm
            order.purpose = purpose
            order.exportable = exportable
            order.tags = try tags.dictionary()
            order.newVersion = newVersion
            order.expectedGeneration = expected.generation
            order.material = material
            order.encoding = encoding
            order.expires = expires.map { Date(timeIntervalSince1970: Double($0.milliseconds) / 1000) }
            let row = try await key.show { try await order.run(by: $0, timeLimit: key.federation.limit(making:)) }
            for remark in order.remarks(on: row) { Console.complain(remark) }
        }
    }
}
