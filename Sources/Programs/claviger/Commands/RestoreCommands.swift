import ArgumentParser
import Backup
import ClientAPI
import Files
import FoundationEssentials
import ProgramSupport

/// `claviger restore`
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restores a backup into a placement whose holders are empty.",
        discussion: """
            The backup is first rehearsed whole, and nothing changes unless every version in it opens. A restore \
            that was interrupted goes on when the command is repeated.
            """)

    private struct Result: Encodable {
        let backup: String
        @Nullable var time: String?
        let keys: Int
        let later: [LostChange]
        let laterBackups: [String]
        var restored = false
        var seconds = 0.0
    }

    @OptionGroup var federation: FederationOptions
    @OptionGroup var choice: BackupChoice
    @OptionGroup var released: ReleasedShares
    @OptionGroup var evidence: AuditFiles
    @OptionGroup var consent: Consent

    func validate() throws {
        guard released.node != nil else { throw ValidationError("--node and the custodians' --share files are needed") }
    }

    func run() async throws {
        let (shares, began) = (try released.read(), ContinuousClock.now)
        let result = try await choice.source.use { archive in
            let (manifest, file, later) = try await choice.choose(in: archive)
            var result = Result(
                backup: manifest.id, time: Timestamp.text(manifest.time), keys: manifest.keys,
                later: try evidence.changes(of: manifest.group, afterTerm: manifest.term, index: manifest.index),
                laterBackups: later)
            try await federation.use { client in
                let transfer = RestoreTransfer(client, archive, options: federation)
                try await transfer.restore(file, shares: shares, node: released.node, isRehearsal: true)
                let loss = """
                    backup \(manifest.id) opens: \(manifest.keys) keys of placement \(manifest.placement)
                    \(later.count) later backups are passed over
                    writes after \(result.time ?? "-") (entry \(manifest.index)) are lost, and what they ended is back
                    \(LostChange.text(result.later, areKnown: !evidence.audit.isEmpty))
                    """
                guard try consent.isGiven(to: "Restore", after: loss) else { return }
                try await transfer.restore(file, shares: shares, node: released.node, isRehearsal: false)
                result.restored = true
            }
            result.seconds = ((ContinuousClock.now - began) / .milliseconds(1)).rounded() / 1000
            return result
        }
        try federation.output.item(
            result,
            text: result.restored
                ? "restored \(result.keys) keys in \(result.seconds) s; make a backup, and remove the released shares"
                : "nothing was changed")
    }
}

/// What custodians have released, and to which node.
struct ReleasedShares: ParsableArguments {
    @Option(help: ArgumentHelp("The node that the shares were released to.", valueName: "name"))
    var node: String?

    @Option(help: ArgumentHelp("A file of `custodian release`, repeated for each custodian.", valueName: "file"))
    var share: [String] = []

    func validate() throws {
        guard share.isEmpty || node != nil else { throw ValidationError("--share needs --node") }
    }

    func read() throws -> [EpochShare] {
        try share.flatMap { path in
            let lines = try TextFile.read(path, limit: 16 << 20, droppingMark: true).split(whereSeparator: \.isNewline)
                .filter { !$0.allSatisfy(\.isWhitespace) }
            guard !lines.isEmpty, let shares = try? lines.map({ try EpochShare(file: Array($0.utf8)) }) else {
                throw CommandFailure("\(path) is not a file of `claviger custodian release`")
            }
            return shares
        }
    }
}
