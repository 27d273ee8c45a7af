import Backup
import KeyModel
import KeyReplication
import RemnantOperations
import Verification

extension RemnantFacts {
    static func all(of keeper: RemnantKeeper) -> [RemnantFacts] {
        let unwritten = keeper.unwritten.map { placement in
            RemnantFacts(of: placement.rawValue, in: RemnantStore.folderName, standing: .unwritten)
        }
        return onDisk(of: keeper) + unwritten
    }

    /// A folder that cannot be listed may hide remnants, so it counts as one that cannot be read.
    private static func onDisk(of keeper: RemnantKeeper) -> [RemnantFacts] {
        guard let reports = try? keeper.reports() else {
            return [RemnantFacts(of: "", in: RemnantStore.folderName, standing: .unreadable)]
        }
        return reports.map { report in
            RemnantFacts(
                of: report.name.placement, in: "\(RemnantStore.folderName)/\(report.name)", standing: Standing(report))
        }
    }
}

extension RemnantFacts.Standing {
    fileprivate init(_ report: RemnantReport) {
        self =
            switch report.standing {
            case .notCompared: .notCompared
            case .compared(.settled): .awaitsFullStrength
            case .compared: .source(keyVersions: report.keyVersions, secretVersions: report.secretVersions)
            case .unreadable: .unreadable
            }
    }
}
