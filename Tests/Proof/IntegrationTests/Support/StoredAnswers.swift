import ClientAPI
import Foundation
import TestSupport
import Testing

/// Compares what a stored federation answers now with what its release left in `ct/` and `expected/`.
struct StoredAnswers {
    /// The unpacked `fixture/`.
    let path: String
    let federation: TestFederation

    /// Expects the command's JSON to have all that `expected/NAME.json` has.
    func expect(_ name: String, from line: String) async throws {
        let text = try await output(of: "\(line) --output json")
        let today = try JSONSerialization.jsonObject(with: Data(text.utf8))
        let file = try Data(contentsOf: URL(fileURLWithPath: "\(path)/expected/\(name).json"))
        let changed = Self.changes(from: try JSONSerialization.jsonObject(with: file), to: today, at: name)
        #expect(changed.isEmpty, "claviger \(line)")
    }

    /// Expects each `ct/NAME.clv` to decrypt to `plain text NAME`.
    func expectPlaintexts(of names: [String]) async throws {
        let client = try await federation.client(preferring: [])
        do {
            for name in names {
                let ciphertext = try Data(contentsOf: URL(fileURLWithPath: "\(path)/ct/\(name).clv"))
                let opened = try await client.decrypt(ciphertext: Array(ciphertext))
                #expect(String(decoding: opened.plaintext, as: UTF8.self) == "plain text \(name)\n")
            }
        } catch {
            await client.close()
            throw error
        }
        await client.close()
    }

    /// What a command prints that must succeed.
    func output(of line: String) async throws -> String {
        let ending = try await OperatorCommand.run(line.split(separator: " ").map(String.init), in: federation)
        try #require(ending.code == 0, "claviger \(line): \(ending)")
        return ending.text
    }

    /// The places at which a stored value is missing or different. Later versions may add keys.
    private static func changes(from stored: Any, to today: Any?, at place: String) -> [String] {
        if let stored = stored as? [String: Any], let today = today as? [String: Any] {
            return stored.flatMap { key, value in changes(from: value, to: today[key], at: "\(place).\(key)") }
        }
        if let stored = stored as? [Any], let today = today as? [Any], stored.count == today.count {
            return stored.indices.flatMap { changes(from: stored[$0], to: today[$0], at: "\(place)[\($0)]") }
        }
        let before = String(describing: stored)
        let now = String(describing: today ?? NSNull())
        return before == now ? [] : ["\(place) was \(before.prefix(200)), and is \(now.prefix(200))"]
    }
}
