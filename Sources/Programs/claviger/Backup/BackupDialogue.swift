import Administration
import BackupJobs
import ClientAPI
import Files
import ObjectStorage
import ProgramSupport

/// Asks a person at a terminal how a placement is to be backed up. A wrong answer is asked for again.
struct BackupDialogue {
    let placement: String
    /// What the placement has now, which the questions offer as defaults.
    let settings: Claviger_V1_BackupSettings
    let retention: PeriodArgument

    func run() throws -> BackupSetup {
        let custodians = try keepsCustodians() ? [] : askCustodians()
        let required = custodians.isEmpty ? 0 : try askRequired(of: custodians.count)
        Console.complain("A location is a directory, or s3://BUCKET/PREFIX?endpoint=URL&region=NAME.")
        let location = try ask("Where do backups go?") { try ObjectLocation(parsing: $0) }
        let backups = BackupSetup.Destination(location: location, jurisdictions: try askJurisdictions())
        let sharesLocation = try ask("Where do the custodians' shares go?") {
            let shares = try ObjectLocation(parsing: $0)
            try BackupSetup.checkApart(shares, from: location)
            return shares
        }
        let shares = BackupSetup.Destination(location: sharesLocation, jurisdictions: try askJurisdictions())
        var setup = BackupSetup(custodians: custodians, required: required, backups: backups, shares: shares)
        setup.retention = try ask("How long are backups kept?", default: "\(retention)", BackupSetup.retention)
        let interval = settings.intervalMs > 0 ? "\(PeriodArgument(settings.intervalMs))" : "1h"
        setup.every = try ask("How often will a backup be made? Answer none for no schedule.", default: interval) {
            $0.lowercased() == "none" ? nil : try BackupSetup.interval($0)
        }
        Console.complain("\n\(setup.document)")
        try ask(
            "Save these settings for --file, for example while you wait for approvals? Enter a new file name, or none.",
            default: "none"
        ) {
            if $0.lowercased() != "none" { try PrivateFile.write(setup.document, to: $0, mode: 0o644) }
        }
        guard try confirm("Set up backups of \(placement) like this?", default: false) else {
            throw CommandFailure("nothing was changed")
        }
        return setup
    }

    private func keepsCustodians() throws -> Bool {
        guard !settings.custodians.isEmpty else { return false }
        Console.complain(
            "\(settings.threshold) of these \(settings.custodians.count) custodians together can open the backups of "
                + "\(placement). Changing them replaces the epoch key and all tenant keys.")
        for custodian in settings.custodians { Console.complain("  \(custodian.principal)") }
        return try confirm("Keep them?", default: true)
    }

    private func askCustodians() throws -> [BackupSetup.Custodian] {
        Console.complain("Each custodian runs `claviger custodian keygen NAME.key`, and gives you NAME.key.pub.")
        var custodians: [BackupSetup.Custodian] = []
        while custodians.count < BackupSetup.custodianCounts.upperBound {
            let mayEnd = custodians.count >= BackupSetup.custodianCounts.lowerBound
            let question = "SPIFFE ID of custodian \(custodians.count + 1)?"
            let principal = try ask(question, default: mayEnd ? "none" : nil) { $0 }
            if mayEnd, principal.lowercased() == "none" { break }
            let path = try ask("File with this custodian's public key?") { $0 }
            do {
                let custodian = try BackupSetup.Custodian(
                    principal, path: path, beside: custodians, readKey: CustodianKey.publicKey(path:))
                custodians.append(custodian)
            } catch {
                Console.complain("  \(error)")
            }
        }
        return custodians
    }

    private func askRequired(of count: Int) throws -> Int {
        try ask("How many of the \(count) custodians are required to open a backup?", default: "\(count / 2 + 1)") {
            guard let required = Int($0), (2...count).contains(required) else {
                throw CommandFailure("enter a number from 2 to \(count)")
            }
            return required
        }
    }

    /// There is no default, because the operator signs for the answer.
    private func askJurisdictions() throws -> [String] {
        try ask("Which jurisdictions apply to this location? You sign for this answer.") {
            try BackupSetup.jurisdictions($0.split { $0 == "," || $0.isWhitespace }.map(String.init))
        }
    }

    private func confirm(_ question: String, default isYes: Bool) throws -> Bool {
        try ask(question, default: isYes ? "yes" : "no") {
            guard ["y", "yes", "n", "no"].contains($0.lowercased()) else { throw CommandFailure("answer yes or no") }
            return $0.lowercased().hasPrefix("y")
        }
    }

    private func ask<Value>(
        _ question: String, default preset: String? = nil, _ parse: (String) throws -> Value
    ) throws -> Value {
        while true {
            Console.ask(question + (preset.map { " [\($0)] " } ?? " "))
            guard let line = readLine() else { throw CommandFailure("the input has ended: nothing was changed") }
            var typed = line.drop(while: \.isWhitespace)
            while typed.last?.isWhitespace == true { typed.removeLast() }
            guard let answer = String(typed).unlessEmpty ?? preset else { continue }
            do { return try parse(answer) } catch { Console.complain("  \(error)") }
        }
    }
}
