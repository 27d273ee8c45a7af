import Cluster
import KeyModel
import KeyReplication
package import Peering
import Raft
import ServiceCore

extension PeerService {
    /// Asks a holder of which lost writes of the directory its placement has yet to warn.
    package static let directoryWarnings = PeerService(rawValue: 37)
}

/// Gets a placement's answer about a remnant of the directory. Layout: `docs/reference/formats.md`.
enum WarningsCall {
    static let call = HolderCall(service: .directoryWarnings, answer: answer)

    /// The answer of the first holder that gives one.
    static func ask(
        _ placement: PlacementName, about places: [TrailPlace], ofDirectory root: MarkID, from core: NodeCore
    ) async -> DirectoryRemnant.Answer? {
        var question = PeerBodyWriter(placement)
        question.field(root.bytes)
        question.number(UInt64(places.count))
        for place in places { question.field(place.text.utf8) }
        for judge in core.judges(of: placement, under: nil) {
            guard let bytes = try? await call.ask(judge, question.bytes, from: core),
                var reader = try? PeerBodyReader(bytes), let isOpen = try? reader.number(),
                let areLacking = try? reader.field(limit: places.count), areLacking.count == places.count
            else { continue }
            let lacking = zip(places, areLacking).filter { _, isLacking in isLacking != 0 }.map(\.0)
            return DirectoryRemnant.Answer(lacking: Set(lacking), isOpen: isOpen != 0)
        }
        return nil
    }

    private static func answer(_ question: [UInt8], to _: RemnantOwner, at core: NodeCore) async throws -> [UInt8] {
        var reader = try PeerBodyReader(question)
        let name = try PlacementName(try reader.text(limit: 64))
        guard let root = MarkID(try reader.field(limit: 16)), case let count = try reader.number(),
            count <= DirectoryRemnant.maximumWrites
        else { throw PeerBodyReader.malformed }
        let places = try (0..<count).map { _ in
            guard let place = TrailPlace(text: try reader.text(limit: 80)) else { throw PeerBodyReader.malformed }
            return place
        }
        try reader.finish()
        let view = try await core.confirmedRuntime(of: name).view
        let isOpen = view.placement.map { $0.restoration == nil && $0.partialRestore == nil } ?? false
        let answer = DirectoryRemnant.Answer(about: places, ofDirectory: root, by: view.history, isOpen: isOpen)
        var writer = PeerBodyWriter(numbers: [answer.isOpen ? 1 : 0])
        writer.field(places.map { answer.lacking.contains($0) ? 1 : 0 } as [UInt8])
        return writer.bytes
    }
}
