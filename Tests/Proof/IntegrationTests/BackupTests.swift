import ClientAPI
import FederationHarness
import Foundation
import TestSupport
import Testing

/// Backups and restores, typed as in a shell.
@Suite(.serialized, .enabled(if: Programs.areBuilt, Programs.absence), .timeLimit(.minutes(6)))
struct BackupTests {
    private typealias Backup = BackupOperator.Backup

    private struct Restored: Decodable {
        struct Change: Decodable {
            let action: String
            let key: String?
        }

        let backup: String
        let keys: Int
        let later: [Change]
        let laterBackups: [String]
    }

    private struct Receipt: Decodable {
        struct Wipe: Decodable {
            let custodian: String
            let confirmed: String?
        }

        let goneFromStoresSince: String?
        let goneFromBackupsFrom: String?
        let custodians: [Wipe]
    }

    private let create = "claviger backup create eu --to vault/backups --shares vault/shares"
    private let verify = "claviger backup verify eu --from vault/backups"
    private let custodians =
        "claviger backup custodians eu"
        + BackupSite.custodians.map { " --custodian \(BackupSite.principal($0))=\($0).key.pub" }.joined()

    @Test("Two of three custodians bring back every key of a backup after all holders are destroyed")
    func allHoldersLost() async throws {
        try await TestFederation.run { federation, client in
            let site = try await BackupSite(OperatorShell(federation: federation), client)
            try await nameCustodiansAndPlace(site.shell)
            try await destroyVersion(site)
            let backup = try await backUpUnderLoad(site)
            try await drill(backup, site.shell)
            #expect(try await site.canaries(in: "vault").isEmpty)
            #expect(try await site.canaries(in: "material").contains("material (raw)"))

            _ = try await client.createKey("eu/acme/late")
            let later: Backup = try await site.shell.answer(to: create)
            try await site.shell.insist(
                "rm -f audit; claviger audit export eu --jurisdiction EU --file audit; grep '\"late\"' audit")
            try site.shell.destroy(TestFederation.holders)
            try await site.shell.insist("claviger placement recover --directory --yes")
            // They are not ready before the restore.
            for node in TestFederation.holders { try await federation.start(node, untilReady: false) }

            let restore = "claviger restore eu --from vault/backups --backup \(backup.backup) --yes"
            let shares = try await expectRefusals(of: restore, backup, site)
            let restored: Restored = try await site.shell.answer(to: "\(restore) \(shares) --audit audit")
            #expect(restored.backup == backup.backup && restored.keys == backup.keys)
            #expect(restored.laterBackups == [later.backup])
            let created = restored.later.filter { $0.action == "createKey" }.compactMap(\.key)
            #expect(created.last == "eu/acme/late" && created.count == later.keys - backup.keys, "\(created)")

            try await site.expectAllKeys()
            try await site.shell.run("claviger key show eu/acme/late", code: 1, says: "keyNotFound")
            _ = try await client.createKey("eu/acme/late")
            try await site.shell.expectVoters(client)
            try await eventually("the tenant keys have turned over") { try await client.epochs(of: "eu").complete }
            try await site.expectAllKeys()
            try await site.shell.run("claviger placement verify")
        }
    }

    private func nameCustodiansAndPlace(_ shell: OperatorShell) async throws {
        try await shell.run(create, code: 1, says: "has no custodians")
        try await shell.run("\(custodians) --required 2")
        try await shell.run(create, code: 1, says: "an operator must declare it")
        try await shell.run("claviger backup destination eu vault --jurisdiction US", code: 1, says: "allows EU only")
        try await shell.run("claviger placement configure eu --backup-retention 0d")
        for region in ["us-east", "eu-north"] {
            let agent = "spiffe://claviger.local/region/\(region)/backup/nightly"
            try await shell.run("claviger ca issue --ca ca --uri \(agent) --out \(region)")
        }
        try await shell.run("\(create) --identity us-east", code: 1, says: "outside placement")
        try await shell.run("test ! -e vault/backups/eu && test ! -e vault/shares/eu")
        try await shell.run("\(create) --identity eu-north")
        try await shell.run("claviger backup destination eu vault --jurisdiction EU")
        try await shell.run("claviger backup create eu --to vault --shares vault/shares", code: 2, says: "separate")
    }

    /// The first backup has the version, so its receipt waits for the shares that open that backup.
    private func destroyVersion(_ site: BackupSite) async throws {
        let (shell, version) = (site.shell, "\(BackupSite.doomed) --version 1")
        try await shell.run("claviger key schedule-destroy \(version) --even-if-used")
        try await shell.run("claviger key destroy \(version) --even-if-used")
        try await shell.run("claviger placement turnover eu --wait")
        let old = try await shell.files(in: "vault/shares")
        func wipe(_ name: String) async throws {
            try await shell.run("claviger custodian wipe eu --shares vault/shares --key \(name).key --identity \(name)")
        }
        try await wipe("ann")
        #expect(try await shell.files(in: "vault/shares") == old, "they open the only backup")

        try await shell.run(create)
        for (done, name) in BackupSite.custodians.enumerated() {
            let receipt: Receipt = try await shell.answer(to: "claviger key receipt \(version)")
            let awaited = receipt.custodians.filter { $0.confirmed == nil }.map(\.custodian)
            #expect(awaited == BackupSite.custodians[done...].map(BackupSite.principal))
            #expect(receipt.goneFromStoresSince != nil && receipt.goneFromBackupsFrom == nil)
            try await wipe(name)
        }
        try await shell.insist("claviger key receipt \(version) --output json | grep 'goneFromBackupsFrom\" : \"'")
        let left = try await shell.files(in: "vault/shares")
        #expect(left.count == 3 && Set(left).isDisjoint(with: old))
    }

    private func backUpUnderLoad(_ site: BackupSite) async throws -> Backup {
        let shell = site.shell
        var last: Backup?
        try await shell.federation.underLoad(site.client, writes: true) {
            try await shell.run("rm -r vault/backups")
            let full: Backup = try await shell.answer(to: create)
            #expect(full.chunksWritten == full.chunks && full.keys > 520)
            let next: Backup = try await shell.answer(to: create)
            #expect(next.keys > full.keys && next.bytesWritten < full.bytesWritten / 2, "\(full), then \(next)")

            // As after a backup that was interrupted: the largest chunk has the oldest keys, which all of them share.
            try await shell.run("cd vault/backups/eu/chunks; rm $(ls -S | sed -n 1p)")
            try await shell.run(verify, code: 1, says: "missing")
            let resumed: Backup = try await shell.answer(to: create)
            #expect(resumed.chunksWritten < resumed.chunks)
            try await shell.run("\(verify) --backup \(full.backup)")
            try await shell.run("claviger backup list eu --from vault/backups", says: next.backup)
            last = resumed
        }
        return try #require(last)
    }

    private func drill(_ backup: Backup, _ shell: OperatorShell) async throws {
        let drilled: BackupOperator.Restored = try await shell.answer(
            to: "claviger drill restore eu --from vault/backups --metrics drill.prom")
        #expect(drilled.backup == backup.backup && drilled.keys == backup.keys)
        for figure in ["rto", "rpo"] {
            try await shell.run("grep -E '^claviger_drill_restore_\(figure)_seconds.* [0-9.]*[1-9]' drill.prom")
        }
    }

    /// Returns the options with which the restore is to succeed.
    private func expectRefusals(of restore: String, _ backup: Backup, _ site: BackupSite) async throws -> String {
        let shell = site.shell
        let shares = try await site.release(by: ["ann", "cleo"], from: "vault/shares", to: "eu-central")
        #expect(try await site.canaries(in: "ann.share").isEmpty)
        for few in ["--share ann.share", "--share ann.share --share ann.share"] {
            try await shell.run("\(restore) --node eu-central \(few)", code: 1, says: "shares of 2 custodians")
        }
        try await shell.run(
            "claviger custodian release eu --shares vault/shares --key bob.key --node us-east --out bob.share", code: 1,
            says: "outside EU")
        try await shell.run("\(restore) --node us-east \(shares)", code: 1, says: "sovereigntyViolation")
        try await shell.insist("\(restore) --node eu-west \(shares)", code: 1, says: "another node")

        let chunk = try await shell.run("ls -S vault/backups/eu/chunks/* | sed -n 1p").dropLast()
        for file in [String(chunk), "vault/backups/eu/manifests/\(backup.backup)"] {
            let whole = try shell.bytes(file)
            var changed = whole
            changed[whole.count / 2] ^= 1
            try shell.write(changed, to: file)
            try await shell.run("\(verify) --backup \(backup.backup)", code: 1, says: "damaged")
            // Until the last emptied holder has rejoined, the restore is refused before it reads the backup.
            try await shell.insist("\(restore) --node eu-central \(shares)", code: 1, says: "damaged")
            try shell.write(whole, to: file)
        }
        return "--node eu-central \(shares)"
    }

    @Test(
        "A backup in a bucket fills a federation that is made anew",
        .enabled(if: S3Server.isInstalled, "\(S3Server.absence)"))
    func fromBucket() async throws {
        try await S3Server.running { server in
            try await TestFederation.run(of: TestFederation.holders) { federation, client in
                let shell = OperatorShell(federation: federation, variables: server.environment)
                try await federation.completeUpgrade(client)
                try await shell.run("for name in ann bob cleo; do claviger custodian keygen $name.key; done")
                try await shell.run("\(custodians) --required 2; claviger encrypt eu/acme/orders <<< kept > sealed")
                let (backups, shares) = (server.location("plain/eu"), server.location("versioned/shares"))
                let create = "claviger backup create eu --to '\(backups)' --shares '\(shares)'"
                for place in [backups, shares] {
                    try await shell.run(create, code: 1, says: "an operator must declare it")
                    try await shell.run("claviger backup destination eu '\(place)' --jurisdiction EU")
                }
                try await shell.run(create)
                let next: Backup = try await shell.answer(to: create)
                #expect(next.chunksWritten < next.chunks)

                try shell.destroy(TestFederation.holders)
                try await shell.run("claviger backup verify eu --from '\(backups)'")
                try await federation.begin()
                try await shell.insist("claviger topology apply topology.yaml; claviger federation upgrade")
                for name in ["bob", "cleo"] {
                    try await shell.insist(
                        "claviger custodian release eu --shares '\(shares)' --key \(name).key --node eu-north "
                            + "--out \(name).share")
                }
                let restore =
                    "claviger restore eu --from '\(backups)' --node eu-north --share bob.share --share cleo.share"
                try await shell.run("\(restore) --yes", says: next.backup)
                try await shell.insist("claviger decrypt < sealed", says: "kept")
                try await shell.run("\(restore) --yes", code: 1, says: "not empty")
            }
        }
    }
}
