import Backup
package import ClientAPI
import FoundationEssentials
import HistoryMessages
import KeyModel
import KeyReplication
package import RemnantOperations

extension Claviger_V1_RemnantStatus {
    /// The node's remnants after a fresh review, unless that takes long, and the replicas that wait to become one.
    package static func all(of keeper: RemnantKeeper) async -> [Self] {
        await keeper.review(within: .milliseconds(500))
        let unwritten = keeper.unwritten.map { placement in
            var status = Self()
            status.placement = placement.rawValue
            status.standing = .unwritten
            return status
        }
        // The health report fails if the folder cannot be listed.
        return ((try? keeper.reports()) ?? []).map(Self.init) + unwritten
    }

    private init(_ report: RemnantReport) {
        self.init()
        placement = report.name.placement
        id = report.name.id
        standing =
            switch report.standing {
            case .notCompared: .notCompared
            case .compared(.settled): .settled
            case .compared(.source): .source
            case .compared(.undecided): .unknown
            case .compared(.partlyMerged): .partlyMerged
            case .unreadable: .unreadable
            }
        digest = Data(report.digest)
        isUnrelated = report.isUnrelated
        keyVersions = UInt64(report.keyVersions)
        secretVersions = UInt64(report.secretVersions)
        guard let manifest = report.manifest else { return }
        generation = manifest.generation
        term = manifest.term
        index = manifest.index
        if let place = manifest.trail?.end { end = place.message }
    }
}

extension Claviger_V1_DirectoryRemnantStatus {
    /// The node's remnants of the directory after a fresh review, unless that takes long.
    package static func all(of keeper: DirectoryRemnantKeeper) async -> [Self] {
        await keeper.reports(within: .milliseconds(500)).map(Self.init)
    }

    private init(file: String, _ review: DirectoryRemnantKeeper.Standing) {
        self.init()
        self.file = file
        switch review {
        case .notCompared: standing = .notCompared
        case .unreadable: standing = .unreadable
        case .compared(let verdict):
            standing = .compared
            root = verdict.root.map { "\($0)" } ?? ""
            revoked = verdict.revocations.map(\.subject)
            unanswered = verdict.unanswered.map(\.rawValue)
            warnings = verdict.warnings.sorted { $0.key < $1.key }.map { placement, writes in
                var lacked = Warnings()
                lacked.placement = placement.rawValue
                lacked.writes = writes.map(\.message)
                return lacked
            }
        }
    }
}
