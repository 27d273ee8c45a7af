import Backup
import KeyModel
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
        guard let standings = try? keeper.standings() else {
            return [RemnantFacts(of: "", in: RemnantStore.folderName, standing: .unreadable)]
        }
        return standings.map { name, standing in
            RemnantFacts(of: name.placement, in: "\(RemnantStore.folderName)/\(name)", standing: Standing(standing))
        }
    }
}

extension RemnantFacts.Standing {
    fileprivate init(_ standing: RemnantStanding) {
        self =
            switch standing {
            case .notCompared: .notCompared
            case .source(let keys, let secrets): .source(keyVersions: keys, secretVersions: secrets)
            case .awaitsFullStrength: .awaitsFullStrength
            case .unreadable: .unreadable
            }
    }
}
