import Administration
import ArgumentParser
import ClientAPI
import Identity
import ProgramSupport

/// `claviger kmip`
struct KMIPCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kmip", abstract: "Manages the bindings that tie the certificates of KMIP clients to tenants.",
        discussion: """
            A binding counts in its placement only. It gives no rights until a policy names its principal.
            """,
        subcommands: [Bind.self, List.self, Unbind.self])

    private static let feature = "KMIP"

    struct Name: ParsableArguments {
        @OptionGroup var federation: FederationOptions

        @Argument(help: "The placement.")
        var placement: String

        @Argument(help: "The binding's name.")
        var name: String
    }

    struct Bind: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "bind", abstract: "Lets a certificate call at the placement's KMIP ports, in one tenant.",
            discussion: """
                Example:
                  claviger kmip bind eu vcenter --tenant acme --cert vcenter.pem --releasable --jurisdiction EU
                  claviger kmip bind eu bao --tenant seals --principal spiffe://keys.example/workload/bao
                """)

        @OptionGroup var binding: Name

        @Option(help: "The tenant whose objects the client sees and makes.")
        var tenant: String

        @Option(
            help: ArgumentHelp(
                "Pins the key of this certificate, which may be self-signed. Policies name the client "
                    + "spiffe://DOMAIN/kmip/PLACEMENT/NAME.", valueName: "file"))
        var cert: String?

        @Option(help: ArgumentHelp("Binds an identity that a trusted authority issues.", valueName: "spiffe-id"))
        var principal: String?

        @Flag(help: "Lets the client fetch key material in the clear, and makes its new objects releasable for good.")
        var releasable = false

        @Option(
            name: .customLong("jurisdiction"),
            help: ArgumentHelp(
                "Where the client stands. The placement's servePlaintextAt must list it. Repeat it for several.",
                valueName: "code"))
        var jurisdictions: [String] = []

        @Flag(help: "Refuses the client's Destroy of a public key, which would destroy its private key too.")
        var protectPrivateKeys = false

        @Flag(help: "Replaces a different binding of this name, and ends its connections.")
        var replace = false

        func validate() throws {
            guard (cert == nil) != (principal == nil) else {
                throw ValidationError("specify either --cert or --principal")
            }
            guard principal != "" else { throw ValidationError("--principal is empty") }
            guard !releasable || !jurisdictions.isEmpty else {
                throw ValidationError("--releasable requires --jurisdiction, which says where the client stands")
            }
        }

        func run() async throws {
            let key = try cert.map(PinnedKey.ofClient(in:))
            var request = Claviger_V1_BindKmipCallerRequest()
            request.placement = binding.placement
            request.name = binding.name
            request.tenant = tenant
            request.keyFingerprint = key?.fingerprint ?? ""
            request.principal = principal ?? ""
            request.releasable = releasable
            request.jurisdictions = jurisdictions
            request.replace = replace
            request.protectPrivateKeys = protectPrivateKeys
            if let principal {
                await binding.federation.warnOfOutsiders(
                    among: [principal], in: binding.placement,
                    consequence: "its authority does not count at a KMIP port, so pin the client's key with --cert")
            }
            let row = try await binding.federation.bind(request, needing: feature)
            let lines = [
                "\(binding.placement): \(row.name) is bound to tenant \(row.tenant)", row.key.map { "key: \($0)" },
                "Policies name this client \(row.principal).",
                row.releasable ? "With releaseKey it gets key material in the clear." : "It gets no key material.",
                row.protectsPrivateKeys ? "It cannot destroy a key pair by its public key." : nil,
            ]
            try binding.federation.output.item(row, text: lines.compactMap { $0 }.joined(separator: "\n"))
            if let problem = key?.summary?.problem() {
                Console.complain("warning: the client is refused with this certificate: \(problem)")
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Lists the bindings of a placement.")

        @OptionGroup var federation: FederationOptions

        @Argument(help: "The placement.")
        var placement: String

        func run() async throws {
            let all = try await federation.use(needing: feature) { try await $0.listKMIPBindings(in: placement) }
            try federation.output.list(all.map(BindingRow.init), BindingRow.columns)
        }
    }

    struct Unbind: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unbind",
            abstract: "Removes a binding immediately, and ends its connections. The tenant's keys stay.")

        @OptionGroup var binding: Name

        func run() async throws {
            try await binding.federation.withdraw(.caller, of: binding.placement, needing: feature) {
                try await $0.unbindKMIPCaller(binding.name, in: binding.placement)
            }
            try binding.federation.output.item(
                ["placement": binding.placement, "unbound": binding.name],
                text: "\(binding.placement): \(binding.name) is unbound")
        }
    }
}
