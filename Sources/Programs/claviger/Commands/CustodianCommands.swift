import ArgumentParser
import Backup
import Bytes
import ClientAPI
import Files
import FoundationEssentials
import Identity
import KeyCrypto
import NIOCore
import ObjectStorage
import ProgramSupport
import SwiftProtobuf
import Topology

/// `claviger custodian`
struct CustodianCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "custodian", abstract: "What those do who keep the shares that open backups.",
        subcommands: [Keygen.self, Release.self, Wipe.self, AttestWipe.self])

    struct Keygen: ParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Makes a custodian's key on this machine.")

        @OptionGroup var key: KeyPairFile

        func run() throws { try key.generate() }
    }

    struct Release: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Seals this custodian's shares to one node, for a restore there.",
            discussion: "The file is of use to that node only. Remove it after the restore.")

        @OptionGroup var custodian: CustodianOptions

        @Option(help: ArgumentHelp("The node that restores.", valueName: "name"))
        var node: String

        @Option(help: ArgumentHelp("Where the released shares go. Nothing is overwritten.", valueName: "file"))
        var out: String

        func run() async throws {
            let (key, placement) = (try CustodianKey(path: custodian.key), custodian.placement.name)
            let shares = try await custodian.withShares(of: key) { shares, _ in shares.map(\.share) }
            guard !shares.isEmpty else {
                throw CommandFailure("\(custodian.shares): there is no share of placement \(placement) for this key")
            }
            let target = try await custodian.federation.use { client in
                let federation = try await client.describeFederation()
                guard let region = federation.nodes.first(where: { $0.name == node })?.region,
                    let laws = federation.regions.first(where: { $0.name == region })?.jurisdictions
                else { throw CommandFailure("there is no node '\(node)'") }
                if let share = shares.first(where: { !laws.allSatisfy($0.label.jurisdictions.contains) }) {
                    throw CommandFailure(
                        "node \(node) is in region \(region), outside "
                            + share.label.jurisdictions.joined(separator: ", ")
                    )
                }
                let request = Claviger_V1_BackupSettingsRequest.with { $0.placement = placement }
                let answer: Claviger_V1_ReleaseKey = try await client.call(
                    .getReleaseKey, request, node: node, placement: placement,
                    timeout: .seconds(Int64(custodian.federation.timeout)))
                return Array(answer.publicKey)
            }
            let lines = try shares.flatMap { try $0.released(by: key.secret, to: target).file() }
            try PrivateFile.write(String(decoding: lines, as: UTF8.self), to: out)
            let epochs = shares.map(\.label.epoch.number).sorted()
            try custodian.federation.output.item(
                ["epochs": epochs], text: "\(out): shares of \(epochs.count) epoch keys, for node \(node)")
        }
    }

    struct Wipe: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Wipes this custodian's shares whose date has come, and confirms that.",
            discussion: "The shares of the newest backup stay, however old it is.")

        @OptionGroup var custodian: CustodianOptions

        @Flag(help: "Confirms also for shares that are not at the location: they were wiped elsewhere.")
        var alsoAbsent = false

        func run() async throws {
            let (key, placement) = (try CustodianKey(path: custodian.key), custodian.placement.name)
            let principal = try custodian.federation.identity().summary().identity?.uri ?? ""
            let confirmed = try await custodian.federation.use { client in
                let settings = try await client.backupSettings(of: placement)
                guard settings.escrows.contains(where: { $0.heldBy.contains(principal) }) else {
                    throw CommandFailure(
                        "\(principal) has no share of placement \(placement): use the custodian's --identity")
                }
                let wiped = try await custodian.withShares(of: key) { shares, store in
                    let due = shares.filter { settings.isDue($0.share.label) }
                    for found in due { try await store.remove(found.name) }
                    return due.map(\.share.label.epoch.checkValue)
                }
                var confirmed: [UInt32] = []
                for escrow in settings.due(for: principal) {
                    guard alsoAbsent || wiped.contains(Hexadecimal.encode(escrow.checkValue)) else {
                        Console.complain(
                            "warning: the share of epoch \(escrow.epoch) is due and not here; see --also-absent")
                        continue
                    }
                    _ = try await client.backupSettings(of: placement, .confirmShareWipe) {
                        $0.checkValue = escrow.checkValue
                    }
                    confirmed.append(escrow.epoch)
                }
                return confirmed
            }
            try custodian.federation.output.item(["confirmed": confirmed], text: "wipes confirmed: \(confirmed.count)")
        }
    }

    struct AttestWipe: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Vouches that the shares of a custodian who cannot confirm it are gone, as far as they are due.")

        @OptionGroup var federation: FederationOptions
        @OptionGroup var placement: BackupPlacement

        @Argument(help: ArgumentHelp("The custodian.", valueName: "uri"))
        var custodian: String

        func run() async throws {
            let epochs = try await federation.use { client in
                let due = try await client.backupSettings(of: placement.name).due(for: custodian)
                for escrow in due {
                    _ = try await client.backupSettings(of: placement.name, .confirmShareWipe) {
                        ($0.checkValue, $0.custodian) = (escrow.checkValue, custodian)
                    }
                }
                return due.map(\.epoch)
            }
            try federation.output.item(["confirmed": epochs], text: "wipes attested: \(epochs.count)")
        }
    }
}

/// A custodian's key, and where their shares are.
struct CustodianOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement

    @Option(help: .location("Where the shares are"), transform: ObjectLocation.init(argument:))
    var shares: ObjectLocation

    @Option(help: ArgumentHelp("The custodian's private key.", valueName: "file"))
    var key: String

    /// One damaged file keeps no other share from being used.
    fileprivate func withShares<Result>(
        of key: CustodianKey, _ body: ([(name: String, share: EpochShare)], any ObjectStore) async throws -> Result
    ) async throws -> Result {
        try await BackupArchive.using(shares, placement: placement.name) { archive in
            let folder = EpochShare.folder(placement.name, recipient: BackupCipher.name(of: key.publicKey))
            var found: [(name: String, share: EpochShare)] = []
            for (name, size) in try await archive.store.list(prefix: folder) {
                let file =
                    size <= EpochShare.sizeLimit ? try await archive.store.get(name, limit: EpochShare.sizeLimit) : nil
                guard let share = file.flatMap({ try? EpochShare(file: $0) }) else {
                    Console.complain("warning: \(ObjectStoreError(name, "this is no share, and is passed over"))")
                    continue
                }
                found.append((name, share))
            }
            return try await body(found, archive.store)
        }
    }
}

/// An X-Wing key in PEM or DER.
struct CustodianKey {
    private static let type = KeyType.postQuantum(.xWing)

    let secret: SharedSecret
    let publicKey: [UInt8]

    init(path: String) throws {
        var bytes = try Input.key(.privateKey, path)
        secret = SharedSecret(try SecretBytes(wiping: &bytes))
        guard let encoded = try? Self.type.privateKey(secret).publicKey().encoded() else { throw Self.unfit(path) }
        publicKey = encoded.suffix(NodeKeys.publicKeySize)
    }

    static func publicKey(path: String) throws -> [UInt8] {
        let encoded = try Input.key(.publicKey, path)
        guard (try? KeyType.publicKey(parsing: encoded, as: type)) != nil else { throw unfit(path) }
        return encoded.suffix(NodeKeys.publicKeySize)
    }

    private static func unfit(_ path: String) -> CommandFailure {
        CommandFailure("\(path) is no key of X-Wing, as `claviger custodian keygen` makes it")
    }
}

extension Claviger_V1_BackupSettings {
    private var now: Int64 { Int64(Date().timeIntervalSince1970 * 1000) }

    /// The shares of the newest whole backup, and of later ones, are never due.
    private func isDue(_ escrow: Escrow) -> Bool { escrow.wipeAfter <= now && escrow.lastBackup < lastBackup }

    fileprivate func due(for custodian: String) -> [Escrow] {
        escrows.filter { isDue($0) && $0.heldBy.contains(custodian) }
    }

    /// A share that the placement does not know, as one from after the backup that it was restored from, goes by the
    /// date in it.
    fileprivate func isDue(_ label: EpochShare.Label) -> Bool {
        escrows.first { Hexadecimal.encode($0.checkValue) == label.epoch.checkValue }.map(isDue)
            ?? (label.wipeAfter <= now && label.wipeAfter < lastBackup)
    }
}
