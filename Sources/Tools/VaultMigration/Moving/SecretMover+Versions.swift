import ClientAPI
import FoundationEssentials
import KeyModel
import StrictJSON

/// KV version 2: each kept version moves with its number and its dates.
extension SecretMover {
    /// The versions that arrive, or have arrived, as destroyed although the source has not destroyed them.
    private struct Withheld {
        var deleted: [UInt32] = []
        var tooLarge: [UInt32] = []

        var problems: [Problem] {
            var problems: [Problem] = []
            problems.add(.deletedVersions, versions: deleted, "deleted at the source, so it shows no value")
            problems.add(.valueTooLarge, versions: tooLarge, "larger than 1 MiB, so destroyed in Claviger")
            return problems
        }
    }

    func moveVersions(of name: String, here: Claviger_V1_Secret?, outcome: inout ItemOutcome) async throws {
        guard let fields = try await migration.source.read("\(mount.source.path)/metadata/\(name)") else {
            throw Problem(.unreadable, "the source lists it, and no longer has it")
        }
        let secret = try SourceSecret(fields)
        let now = Int64(Date().timeIntervalSince1970 * 1e9)
        let plan = try SecretPlan(secret, from: source, here: here, now: now)
        try plan.settings?.checkLimits()
        outcome.problems = plan.problems

        var withheld = Withheld()
        defer { outcome.problems += withheld.problems }
        var readable: [UInt32] = []
        for version in plan.missing {
            if try await value(of: version, of: name, withheld: &withheld) != nil { readable.append(version.number) }
        }
        outcome.problems.add(.goneHere, versions: readable, "readable at the source, and destroyed in Claviger")

        var request = request(for: name, here: here)
        request.createdNanos = secret.created
        request.updatedNanos = max(secret.updated, here?.updatedNanos ?? 0)
        var origin = plan.origin
        var stored = here.flatMap { Origin(Array($0.origin)) }
        // The first import carries the settings, and the following ones leave them as they are.
        if let settings = plan.settings, !plan.versions.isEmpty {
            try set(keeping(secret.versions.count, settings), in: &request, origin: &origin)
        }
        for version in plan.versions {
            request.value = Data(try await value(of: version, of: name, withheld: &withheld) ?? [])
            request.version.number = UInt64(version.number)
            request.version.createdNanos = version.created
            request.version.deletionNanos = version.deletion
            request.version.destroyed = request.value.isEmpty
            origin.version = version.number
            request.origin = Data(origin.bytes)
            try await send(&request, outcome: &outcome)
            request.clearSettings()
            request.clearCustomMetadata()
            stored = origin
        }
        if let settings = plan.settings { try set(settings, in: &request, origin: &origin) }
        guard origin != stored else { return }
        request.origin = Data(origin.bytes)
        try await send(&request, outcome: &outcome)
    }

    /// The source drops versions only at a write, so it can have more than its limit. They must all arrive.
    private func keeping(_ count: Int, _ settings: KVSettings) -> KVSettings {
        let limit = Int(max(settings.maximumVersions, defaultMaximumVersions))
        guard count > (limit == 0 ? SecretLimits.defaultVersions : limit) else { return settings }
        var raised = settings
        raised.maximumVersions = UInt32(min(count, SecretLimits.versions))
        return raised
    }

    private func set(_ settings: KVSettings, in request: inout Claviger_V1_ImportSecretRequest, origin: inout Origin)
        throws
    {
        request.settings = settings.message
        request.customMetadata = settings.metadataMessage
        origin.settings = try Digest(of: settings)
    }

    /// Nil for a version that can only arrive as destroyed. That is final, so only the source's own word leads to it.
    private func value(of version: SourceSecret.Version, of name: String, withheld: inout Withheld) async throws
        -> [UInt8]?
    {
        guard !version.isDestroyed else { return nil }
        let answer: JSON?
        do {
            answer = try await migration.source.read(
                "\(mount.source.path)/data/\(name)", version: version.number, limit: Self.answerLimit)
        } catch SourceError.tooLarge {
            withheld.tooLarge.append(version.number)
            return nil
        }
        guard let metadata = answer?["metadata"], try metadata.time("created_time") == version.created,
            try !metadata.flag("destroyed")
        else { throw OutdatedPlan() }
        guard let data = answer?["data"] else {
            guard try metadata.time("deletion_time") != 0 else { throw SourceError.malformed("data") }
            withheld.deleted.append(version.number)
            return nil
        }
        let value = data.bytes
        guard value.count <= SecretLimits.valueBytes else {
            withheld.tooLarge.append(version.number)
            return nil
        }
        return value
    }

    /// Go writes some characters as escapes of six bytes, so the largest value can take six times its size.
    static var answerLimit: Int { 7 * SecretLimits.valueBytes }
}
