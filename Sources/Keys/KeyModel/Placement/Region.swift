import Sovereignty

/// A place where nodes run.
package struct Region: Hashable, Sendable {
    package let name: String
    /// The provider whose failure takes all its regions.
    package let cloud: String
    /// Every jurisdiction that has power over the place, sorted: `DE` and `EU` for Frankfurt.
    package let jurisdictions: [String]

    package init(name: String, cloud: String, jurisdictions: [String]) {
        self.name = name
        self.cloud = cloud
        self.jurisdictions = jurisdictions.sorted(by: NameRules.precedes)
    }

    package var problem: Refusal? {
        guard NameRules.isName(name) else { return Refusal(.malformedRegionName) }
        guard NameRules.isName(cloud) else { return Refusal(.malformedCloudName, .name(name)) }
        return Jurisdictions.problem(jurisdictions).map { Refusal(.regionJurisdictions, .name(name), .detail($0)) }
    }
}
