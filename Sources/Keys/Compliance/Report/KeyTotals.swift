import KeyModel

/// What the evidence for controls counts over all keys of a report.
struct KeyTotals {
    private(set) var algorithms: Set<Algorithm> = []
    private(set) var imported = 0
    private(set) var exportable = 0
    private(set) var releasable = 0
    /// Keys with a version that is not destroyed, by algorithm.
    private(set) var live: [Algorithm: Int] = [:]
    private(set) var withRotationPolicy = 0
    private(set) var rotated = 0
    private(set) var versions: [KeyStatus: Int] = [:]
    /// Those that have not ended.
    private(set) var grants = 0
    private(set) var used = 0

    mutating func add(_ key: Key, of assessment: Assessment) {
        algorithms.insert(key.algorithm)
        if key.isImported { imported += 1 }
        if key.isExportable { exportable += 1 }
        if key.isReleasable { releasable += 1 }
        if key.hasMaterial { live[key.algorithm, default: 0] += 1 }
        if assessment.rotation(of: key) != RotationPolicy() { withRotationPolicy += 1 }
        if key.primary > .first { rotated += 1 }
        for version in key.versions { versions[key.status(of: version, at: assessment.now), default: 0] += 1 }
        grants += assessment.grants(on: key).count
        if !assessment.callers(of: key).isEmpty { used += 1 }
    }
}
