import ClientAPI
import FoundationEssentials
import KeyModel
import StrictJSON

/// KV version 1: the value becomes a first version, and each later value a further one.
///
/// The source has no dates there, and a stored digest would let anybody who sees it guess a short password. So the
/// values themselves are compared.
extension SecretMover {
    func movePlainValue(of name: String, here: Claviger_V1_Secret?, outcome: inout ItemOutcome) async throws {
        var origin = Origin(source: source)
        if let here { origin = try Origin(Array(here.origin), requiring: source) }
        let value = try await plainValue(of: name)
        if let here {
            let wasWrittenHere = here.currentVersion > origin.version
            let moved = try await storedValue(of: name, version: UInt64(origin.version), in: here)
            if wasWrittenHere {
                let current = try await storedValue(of: name, version: here.currentVersion, in: here)
                guard value == moved || value == current else {
                    throw Problem(.changedOnBothSides, "it was written in Claviger, and the source has another value")
                }
                outcome.problems = [Problem(.changedHere, "it was written in Claviger since it has moved")]
                return
            }
            guard let moved else { throw Problem(.goneHere, "its version is deleted or destroyed in Claviger") }
            guard value != moved else { return }
        }
        guard origin.version < .max else { throw Problem(.beyondLimits, "it has too many versions") }
        origin.version += 1
        var request = request(for: name, here: here)
        request.version.number = UInt64(origin.version)
        request.value = Data(value)
        request.origin = Data(origin.bytes)
        try await send(&request, outcome: &outcome)
    }

    private func plainValue(of name: String) async throws -> [UInt8] {
        let tooLarge = Problem(.valueTooLarge, "its value is larger than 1 MiB")
        let data: JSON?
        do {
            data = try await migration.source.read(path(of: name), limit: Self.answerLimit)
        } catch SourceError.tooLarge {
            throw tooLarge
        }
        guard let value = data?.bytes else { throw Problem(.unreadable, "the source lists it, and no longer has it") }
        guard value.count <= SecretLimits.valueBytes else { throw tooLarge }
        return value
    }

    /// Nil if the version cannot be read any more.
    private func storedValue(of name: String, version: UInt64, in here: Claviger_V1_Secret) async throws -> [UInt8]? {
        guard here.versions.contains(where: { $0.number == version }) else { return nil }
        let value = try await client.getSecret(fullName(of: name), version: version).value
        return value.isEmpty ? nil : Array(value)
    }
}
