import Administration
import ArgumentParser
import ClientAPI
import ClientSigning
import FoundationEssentials
import KeyFormats
import ProgramSupport
import SwiftASN1

/// The subcommands of `claviger key` that give out a key's public half or its material.
extension KeyCommand {
    struct Public: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Prints the public key in PEM, as a JWK, or as a JWK set.")

        enum Format: String, CaseIterable, ExpressibleByArgument { case pem, jwk, jwks }

        private struct Row: Encodable {
            let pem: String
            let version: UInt32
            let algorithm: String
            let purpose: String
        }

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        @Option(
            help:
                "The output format. pem and jwk print the primary version, and jwks prints every version that verifies."
        )
        var format = Format.pem

        @Option(help: "The alg of an RSA key's JWK, such as RS256. The default is PS256.")
        var alg: String?

        func validate() throws {
            if alg != nil, format == .pem { throw ValidationError("--alg requires --format jwk or jwks") }
        }

        func run() async throws {
            let reference = try use.reference(key.name)
            if format == .jwks {
                let answers = try await key.federation.use { try await $0.publicKeys(reference) }
                if answers.isEmpty {
                    Console.complain("warning: no version of \(key.name) verifies, so the set is empty")
                }
                return try Console.say(Output.json(["keys": WebKey.set(of: answers, algorithm: alg)]))
            }
            let answer = try await key.federation.use { try await $0.publicKey(reference) }
            if format == .jwk { return try Console.say(Output.json(WebKey(answer, algorithm: alg))) }
            let pem = PEMDocument(type: Input.KeyLabel.publicKey.rawValue, derBytes: Array(answer.publicKey)).pemString
            let row = Row(pem: pem, version: answer.keyVersion, algorithm: answer.algorithm, purpose: answer.purpose)
            try key.federation.output.item(row, text: pem)
        }
    }

    struct Export: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Writes an exportable key's material, wrapped to a public key.",
            discussion: "The first call opens an approval request. Retry the command after the approvers have signed.")

        @OptionGroup var key: KeyOptions
        @OptionGroup var use: UseOptions

        @Option(
            help: ArgumentHelp("The recipient's public key: RSA, ML-KEM or X-Wing.", valueName: "file"))
        var to: String

        func run() async throws {
            let recipient = try Input.publicKey(at: to).der
            try await key.federation.emit { try await $0.exportKey(use.reference(key.name), to: recipient) }
        }
    }
}
