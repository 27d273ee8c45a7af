/// What a scenario waits for in a placement in two regions. Where no region is named, either will do.
package enum RegionState: Sendable, Equatable {
    /// The directory has on record that both regions have every write, and a write succeeds.
    case both
    /// The directory has on record that the region is alone, and a write succeeds.
    case alone(String?)
    /// Every voter of the region runs, and refuses to encrypt because no quorum has confirmed it lately.
    case stale(String?)

    /// As scenario files write it.
    package var text: String {
        switch self {
        case .both: "both"
        case .alone(let region): region.map { "alone in \($0)" } ?? "alone"
        case .stale(let region): region.map { "stale in \($0)" } ?? "stale"
        }
    }
}
