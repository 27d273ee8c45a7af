package import KeyModel

/// The committed rows that tell which key has a label.
package struct CommittedLabels: LabelRows, Sendable {
    fileprivate let view: KeyView

    package func key(_ id: KeyID) -> Key? { view.key(id)?.key }
    package func key(named name: KeyName) -> Key? { view.key(named: name)?.key }
    package func resource(_ id: ResourceID) -> Resource? { view.resource(id) }
    package func claims(on label: PairLabel) -> [Resource] { view.claims(on: label) }
}

extension KeyView {
    /// Answers which key has a label, and which label a key has.
    package var labels: CommittedLabels { CommittedLabels(view: self) }
}
