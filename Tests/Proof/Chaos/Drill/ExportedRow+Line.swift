package import FederationHarness
import FoundationEssentials

extension RunRecord.ExportedRow {
    private struct Line: Decodable {
        struct Change: Decodable {}

        let log: String
        let timeNanoseconds: String
        let latencyNanoseconds: Int64
        let change: Change?
    }

    /// Reads a line of the exporter's file. The record of a change gives nil: every holder has it, and its time is
    /// that of the proposal, which may be a whole election before the record is written.
    ///
    /// - Parameter origin: when the load began, in nanoseconds since 1970.
    package init?(line bytes: some Sequence<UInt8>, origin: Int64, arrived: Int64) {
        guard let line = try? JSONDecoder().decode(Line.self, from: Data(bytes)), line.change == nil,
            let began = Int64(line.timeNanoseconds)
        else { return nil }
        // A record has the time at which its call began, but it exists only once the call has ended.
        self.init(node: line.log, written: began + line.latencyNanoseconds - origin, arrived: arrived)
    }
}
