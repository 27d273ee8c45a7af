/// What a person is told about the merge of one key.
extension KeyMerge {
    package var findings: [MergeFinding] {
        let added = missing.filter { numbers[$0.number] != nil }
        let moved = added.filter { numbers[$0.number] != $0.number }
        var renumbered = finding(.renumbered, moved)
        renumbered.newVersions = moved.compactMap { numbers[$0.number].map { UInt64($0.rawValue) } }
        let ofVersions = [
            finding(.added, added.filter { numbers[$0.number] == $0.number }), renumbered,
            finding(.disabled, disabledVersions),
        ]
        var findings = ofVersions.filter { !$0.versions.isEmpty }
        if present == nil, obstacle == nil, name != saved.name {
            findings.append(MergeFinding(.renamed, "key", saved.name.description, detail: name.description))
        }
        if let obstacle { findings.append(finding(.left, missing, detail: obstacle.text)) }
        for publication in saved.publications where publication.state == .active {
            guard present?.publication(to: publication.partner)?.state != .active else { continue }
            findings.append(MergeFinding(.listed, "publication", name.description, detail: "to \(publication.partner)"))
        }
        return findings
    }

    /// Where the source's key permits less than the placement's. Rows do not tell which history made the change.
    /// `steps` are those about this key that a rehearsal has left out.
    package func stricterPoints(after steps: [RedoStep] = [], now: Int64 = 0) -> [String] {
        guard var present, obstacle != .otherKey else { return [] }
        for step in steps {
            for change in step.changes(in: present) ?? [] { present.redo(change, now: now) }
        }
        var points: [String] = []
        if present.isEnabled, !saved.isEnabled { points.append("key \(name) is disabled") }
        if saved.floor > present.floor { points.append("key \(name) allows no version below \(saved.floor)") }
        if let own = present.object?.dates, saved.object?.dates.forbidsMore(than: own) == true {
            points.append("key \(name) has dates that allow less")
        }
        for version in saved.versions where version.state != .destroyed && version.compromisedAt == nil {
            guard let own = numbers[version.number].flatMap(present.version) else { continue }
            let opensLess = own.state.permits(.process) && !version.state.permits(.process)
            // A rotation deactivates a version too, and takes no access away.
            let protectsLess = own.state == .active && version.state == .deactivated && version.number == saved.primary
            guard version.state != .awaitingActivation, opensLess || protectsLess else { continue }
            points.append("version \(own.number) of key \(name) is \(version.state.text)")
        }
        return points
    }

    private var disabledVersions: [KeyVersion] {
        saved.versions.filter { version in
            guard let number = numbers[version.number] else { return false }
            guard let own = present?.version(number) else {
                return version.state != .destroyed && (version.state.isEnding || addsToEndedKey)
            }
            return own.hasMissedDestruction(of: version) && !own.state.isEnding && own.state != .suspended
        }
    }

    private func finding(_ result: MergeFinding.Result, _ versions: [KeyVersion], detail: String = "") -> MergeFinding {
        MergeFinding(
            result, "key", name.description, versions: versions.map { UInt64($0.number.rawValue) }, detail: detail)
    }
}

extension KeyMerge.Obstacle {
    fileprivate var text: String {
        switch self {
        case .rotationPending: "a rotation of the key is pending: let it finish, and merge again"
        case .tooManyVersions: "the key would have more than \(Key.maximumVersions) versions"
        case .tooManyPartners: "the key would have more partners on record than fit into it"
        case .nameTaken: "its name is taken, and so is this one"
        case .otherKey: "the placement has another kind of key with the same ID"
        }
    }
}
