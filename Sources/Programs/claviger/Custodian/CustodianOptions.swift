import ArgumentParser
import BackupJobs
import Identity
import ObjectStorage
import Topology

/// Where a custodian's shares are.
struct CustodianOptions: ParsableArguments {
    @OptionGroup var federation: FederationOptions
    @OptionGroup var placement: BackupPlacement

    @Option(help: .location("The location of the shares"), transform: ObjectLocation.init(argument:))
    var shares: ObjectLocation

    var noShareForKey: String {
        "\(shares): there is no share of placement \(placement.name) for this key; check --shares and --key"
    }

    /// The caller's SPIFFE ID.
    func principal() throws -> String { try federation.identity().summary().identity?.uri ?? "" }

    /// Runs the body with the placement's shares, and ends the store's connections.
    func withShares<Result>(_ body: (ShareLocation) async throws -> Result) async throws -> Result {
        let store = try shares.open(for: .shares)
        do {
            let result = try await body(ShareLocation(store: store, location: shares, placement: placement.name))
            await store.close()
            return result
        } catch {
            await store.close()
            throw error
        }
    }
}

/// Where the passphrase of a custodian's key comes from.
struct PassphraseOption: ParsableArguments {
    @Option(
        name: .customLong("passphrase-file"),
        help: ArgumentHelp(
            "A file with the key's passphrase, if it has one. The default is to prompt for it.", valueName: "file"))
    var file: String?
}
