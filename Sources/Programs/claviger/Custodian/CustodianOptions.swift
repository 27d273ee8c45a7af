import ArgumentParser
import BackupJobs
import ObjectStorage

/// Where a custodian's shares are.
struct CustodianOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement

    @Option(help: .location("The location of the shares"), transform: ObjectLocation.init(argument:))
    var shares: ObjectLocation

    var jobs: CustodianJobs { CustodianJobs(of: placement.name, shares: shares, in: federation) }
}

/// Where the passphrase of a custodian's key comes from.
struct PassphraseOption: ParsableArguments {
    @Option(
        name: .customLong("passphrase-file"),
        help: ArgumentHelp(
            "A file with the key's passphrase, if it has one. The default is to prompt for it.", valueName: "file"))
    var file: String?
}
