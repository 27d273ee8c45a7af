package import ClientAPI
import HistoryMessages
package import KeyModel

extension FailoverClient {
    /// The most bytes of writes in one call, which is below the limit of the nodes.
    private static let redoBytes = 20 << 10

    /// Repeats lost writes in their order. The placement passes over those that it has, or has repeated before.
    /// Returns its answer to each call.
    @discardableResult
    package func `repeat`(_ writes: [LostWrite], in placement: String) async throws(ClientError)
        -> [Claviger_V1_History]
    {
        var answers: [Claviger_V1_History] = []
        for batch in Self.batches(of: writes) {
            answers.append(try await repeatWrites(batch.map(\.message), in: placement))
        }
        return answers
    }

    /// Each call has one audit record, which must have room for all of its steps in case the redo is lost too.
    package static func batches(of writes: [LostWrite]) -> [[LostWrite]] {
        var batches: [[LostWrite]] = []
        var room = (bytes: 0, text: 0)
        for write in writes {
            let text = write.steps.reduce(0) { $0 + $1.text.utf8.count + 1 }
            if write.size > room.bytes || text > room.text {
                batches.append([])
                room = (redoBytes, Redo.assuredRoom - "narrows".utf8.count)
            }
            batches[batches.count - 1].append(write)
            room = (room.bytes - write.size, room.text - text)
        }
        return batches
    }

    /// The history of a placement. Nil below feature level `markedHistories`, and at a node before 0.4.
    package func markedHistory(of placement: String) async throws(ClientError) -> Claviger_V1_History? {
        do {
            let history = try await history(of: placement)
            return history.featureLevel >= FeatureLevel.markedHistories ? history : nil
        } catch {
            guard error.code == .unsupported else { throw error }
            return nil
        }
    }
}
