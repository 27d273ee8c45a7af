import Sovereignty

/// What a redo must do about one write, should a restore or a recovery lose it.
package struct Redo: Hashable, Sendable {
    /// The scheduled destructions that a write has called off.
    package struct Cancellation: Hashable, Sendable {
        package let key: KeyID
        /// Nil for all versions.
        package let version: KeyVersionNumber?

        package init(key: KeyID, version: KeyVersionNumber?) {
            self.key = key
            self.version = version
        }

        fileprivate func undoes(_ step: RedoStep) -> Bool {
            guard case .changeVersion(key, let number, .scheduledForDestruction, _) = step.change else { return false }
            return version == nil || version == number
        }
    }

    /// The loss of the write gives nobody any access.
    package static let harmless = Redo()
    /// As `harmless`, and nobody misses the write either. Thousands of logins would hide the other lost writes.
    package static let routine = Redo(isRoutine: true)
    /// The write may have taken access away, and only a person can make it again.
    package static let narrowing = Redo(narrows: true)

    package var steps: [RedoStep]
    /// Whether the write may have taken access away in a way that no step repeats.
    package var narrows: Bool
    package var isRoutine: Bool
    package var cancellation: Cancellation?
    /// The name whose revocation in the placement the write has ended.
    package var liftedName: String?
    /// The policies of the federation that the write has stored or deleted.
    package var policies: [String] = []

    package init(steps: [RedoStep] = [], narrows: Bool = false, isRoutine: Bool = false) {
        self.steps = steps
        self.narrows = narrows
        self.isRoutine = isRoutine
    }

    /// Whether there is nothing to repeat, and nothing to warn of.
    package var isHarmless: Bool { steps.isEmpty && !narrows }

    /// Takes in a further command of the same call.
    package mutating func add(_ other: Redo) {
        steps += other.steps
        narrows = narrows || other.narrows
        isRoutine = isRoutine && other.isRoutine
        cancellation = other.cancellation ?? cancellation
        liftedName = other.liftedName ?? liftedName
        policies += other.policies.filter { !policies.contains($0) }
    }

    /// Lost writes, the oldest first, without the schedules and revocations that later ones have undone.
    package static func netted(_ lost: [Redo]) -> [Redo] {
        var netted = lost
        var cancellations: [KeyID: [Cancellation]] = [:]
        var lifted: Set<String> = []
        for place in lost.indices.reversed() {
            netted[place].steps.removeAll { step in
                if case .revokeName(let name, _) = step.change { return lifted.contains(name) }
                return step.change.key.flatMap { cancellations[$0] }?.contains { $0.undoes(step) } == true
            }
            if let found = lost[place].cancellation { cancellations[found.key, default: []].append(found) }
            if let name = lost[place].liftedName { lifted.insert(name) }
        }
        return netted
    }
}

/// The one text of a redo, which audit records store. It is a list of items with commas between them.
extension Redo {
    /// A text of this many bytes fits into a record, whatever its place is.
    package static let assuredRoom = 800

    /// The items are `narrows`, `routine`, `policy NAME`, `cancel KEYID VERSION`, `lift NAME` and the steps, or
    /// `harmless` alone.
    /// A step that differs from the one before it only in its version is `VERSION DATE`.
    package var text: String {
        var items = (narrows ? ["narrows"] : []) + (isRoutine ? ["routine"] : []) + policies.map { "policy \($0)" }
        if let cancellation { items.append("cancel \(cancellation.key) \(cancellation.version?.rawValue ?? 0)") }
        if let liftedName { items.append("lift \(liftedName)") }
        for (place, step) in steps.enumerated() {
            if place > 0, let number = step.change.version, let date = step.versionCreatedAt,
                steps[place - 1].naming(number, madeAt: date) == step
            {
                items.append("\(number) \(date)")
            } else {
                items.append(step.text)
            }
        }
        return items.isEmpty ? "harmless" : items.joined(separator: ",")
    }

    /// Nil unless `text` can have made it.
    package init?(text: String) {
        self.init()
        for item in text.split(separator: ",") where item != "harmless" {
            guard take(item) else { return nil }
        }
        guard self.text.utf8.elementsEqual(text.utf8) else { return nil }
    }

    private mutating func take(_ item: Substring) -> Bool {
        let words = item.split(separator: " ").map(String.init)
        if item == "narrows" {
            narrows = true
        } else if item == "routine" {
            isRoutine = true
        } else if words.count == 2, words[0] == "policy", NameRules.isPrintable(words[1], 1...Self.assuredRoom) {
            policies.append(words[1])
        } else if words.count == 2, words[0] == "lift", Revocation.isName(words[1]) {
            liftedName = words[1]
        } else if words.count == 3, words[0] == "cancel", let key = KeyID(hexadecimal: words[1]),
            let number = UInt32(words[2])
        {
            cancellation = Cancellation(key: key, version: number == 0 ? nil : KeyVersionNumber(number))
        } else if words.count == 2, let number = UInt32(words[0]), number > 0, let date = Int64(words[1]) {
            guard let step = steps.last?.naming(KeyVersionNumber(number), madeAt: date) else { return false }
            steps.append(step)
        } else {
            guard let step = RedoStep(text: String(item)) else { return false }
            steps.append(step)
        }
        return true
    }

    /// The redo with a text of at most `room` bytes. If a step is left out, it narrows.
    package func fitted(into room: Int = assuredRoom) -> Redo {
        guard !isHarmless else { return self }
        var fitted = self
        // Leaving it out only lets a redo revoke more.
        fitted.liftedName = nil
        // No step has a shorter text than this allows for.
        fitted.steps = steps.prefix(room / 4).filter { RedoStep(text: $0.text) == $0 }
        fitted.narrows = narrows || fitted.steps.count < steps.count
        while fitted.text.utf8.count > room {
            fitted.narrows = true
            if fitted.steps.popLast() == nil { fitted.policies.removeLast() }
        }
        return fitted
    }
}

extension RedoStep {
    /// The same change of state for another version. Nil for a step of another kind.
    fileprivate func naming(_ number: KeyVersionNumber, madeAt date: Int64) -> RedoStep? {
        guard case .changeVersion(let key, _, let kind, let time) = change else { return nil }
        return RedoStep(.changeVersion(key, number, kind, at: time), versionCreatedAt: date)
    }
}
