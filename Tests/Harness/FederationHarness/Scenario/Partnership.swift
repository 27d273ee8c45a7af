/// A second federation in a scenario, which subscribes to keys of the first.
package struct Partnership: Sendable, Equatable {
    /// What the owner does with the published keys, while every holder of the partner decrypts.
    package enum Activity: String, Sendable, CaseIterable {
        /// Encrypts with one key, and rotates it.
        case rotation
        /// Disables or schedules one key after the other, and destroys it.
        case destruction
    }

    /// The path of the partner's topology, which has one placement.
    package var topology: String
    /// The owner's placement whose keys are published.
    package var published: String
    package var lease: Duration
    package var activity: Activity

    package init(topology: String, published: String, lease: Duration, activity: Activity) {
        self.topology = topology
        self.published = published
        self.lease = lease
        self.activity = activity
    }
}
