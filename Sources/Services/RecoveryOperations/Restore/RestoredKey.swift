package import KeyModel
import KeyReplication
import ServiceCore

/// What a partial restore does with the versions that a backup has of one key.
package struct RestoredKey: Sendable {
    package let name: KeyName
    /// The placement lacked them.
    package private(set) var added: [KeyVersionNumber] = []
    /// They were destroyed, and are back.
    package private(set) var returned: [KeyVersionNumber] = []
    /// Their receipt is complete, their imported material has expired, or the backup has none either.
    package private(set) var goneForGood: [KeyVersionNumber] = []
    /// The placement has other material under that number, or another key or a resource under that name.
    package private(set) var differing: [KeyVersionNumber] = []
    /// The placement has their material.
    package private(set) var present: [KeyVersionNumber] = []
    /// The grants of a missing key that return with it, and those for which its log entry has no room.
    package internal(set) var grants = 0
    package internal(set) var omittedGrants = 0
    /// The versions that are to be written, destroyed ones included, which keep the numbers without a gap.
    private(set) var wanted: [KeyVersion] = []

    /// Compares a whole key of a backup with the placement's. `now` is in milliseconds since 1970.
    init(_ saved: Key, in view: KeyView, now: Int64) {
        name = saved.name
        let live = view.key(saved.id)?.key
        let holder = view.key(named: saved.name)?.key.id
        guard saved.fits(live, holderOfName: holder), view.resource(sharing: saved.name) == nil else {
            differing = saved.versions.map(\.number)
            return
        }
        for version in saved.versions {
            guard let own = live?.version(version.number) else {
                wanted.append(version)
                if version.wrapped == nil { goneForGood.append(version.number) } else { added.append(version.number) }
                continue
            }
            switch own.comparison(with: version, receipt: view.receipt(for: own), now: now) {
            case .same where own.wrapped != nil: present.append(version.number)
            case .same, .goneForGood: goneForGood.append(version.number)
            case .differs: differing.append(version.number)
            case .returns:
                wanted.append(version)
                returned.append(version.number)
            }
        }
    }

    /// Corrects the report by the key as it was written: a receipt may have become complete meanwhile.
    mutating func confirm(by key: Key?, against saved: Key) {
        let isOther = { (number: KeyVersionNumber) in
            key?.version(number)?.createdAt != saved.version(number)?.createdAt
        }
        differing = (differing + added.filter(isOther)).sorted()
        added.removeAll(where: isOther)
        goneForGood = (goneForGood + returned.filter { key?.version($0)?.wrapped == nil }).sorted()
        returned.removeAll { key?.version($0)?.wrapped == nil }
    }
}
