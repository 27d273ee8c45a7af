import KeyModel
import Testing

@Suite("What a record says for a redo")
struct RedoTextTests {
    private static let key = KeyID(high: 1, low: 2)
    private static let place = TrailPlace(mark: MarkID(high: 3, low: 4), number: 5, index: 6)

    private static func schedule(_ number: UInt32, of key: KeyID = key) -> RedoStep {
        RedoStep(
            .changeVersion(key, KeyVersionNumber(number), .scheduledForDestruction, at: 1_800_000_000_000),
            versionCreatedAt: 1_700_000_000_000 + Int64(number))
    }

    private static func cancel(_ number: UInt32?) -> Redo {
        var redo = Redo.narrowing
        redo.cancellation = Redo.Cancellation(key: key, version: number.map { KeyVersionNumber($0) })
        return redo
    }

    @Test func `the stored texts never change`() {
        var directory = Redo(of: .deletePolicy(name: "b"))
        directory.add(Redo(of: .deletePolicy(name: "a")))
        let pinned: [(Redo, String)] = [
            (.harmless, "harmless"), (.routine, "routine"), (directory, "narrows,policy b,policy a"),
            (Self.cancel(nil), "narrows,cancel \(Self.key) 0"),
            (
                Redo(steps: [Self.schedule(2), Self.schedule(1), RedoStep(.disableKey(Self.key))]),
                "made 1700000000002 scheduled \(Self.key) 2 1800000000000,1 1700000000001,disable \(Self.key)"
            ),
        ]
        for (redo, text) in pinned {
            #expect(redo.text == text)
            #expect(Redo(text: text) == redo)
        }
    }

    @Test(arguments: ["", ",", "narrows,narrows", "narrows,harmless", "routine,narrows", "1 5", "enable x", "policy "])
    func `other texts are refused`(text: String) { #expect(Redo(text: text) == nil) }

    @Test func `steps that do not fit narrow`() {
        let few = Redo(steps: (1...32).map { Self.schedule($0) })
        #expect(few.fitted() == few)
        let many = Redo(steps: (1...1000).map { Self.schedule($0) })
        let fitted = ChangeMark(at: Self.place, many).redo
        #expect(fitted.narrows && fitted.steps.count > 32 && many.steps.starts(with: fitted.steps))
        #expect((Self.place.text + fitted.text).utf8.count <= ChangeMark.longestTexts)
    }

    @Test func `the destruction of a secret with the longest name fits`() throws {
        let tenant = try TenantName(String(repeating: "t", count: 32))
        let id = ResourceID(secret: String(repeating: "é", count: ResourceLimits.nameBytes / 2), of: tenant)
        let versions = VersionSet(Array(stride(from: UInt64(1), to: 200, by: 2))).split(textBytes: 88)[0]
        let period: ClosedRange<Int64> = 1_700_000_000_000...1_800_000_000_000
        let redo = Redo(steps: [RedoStep(.destroySecret(id, Self.key, versions, writtenIn: period))])
        #expect(ChangeMark(at: TrailPlace(mark: Self.key, number: 1000, index: 1 << 40), redo).redo == redo)
    }

    @Test func `a step that cannot be read back narrows`() {
        let export = KeyExport(exportedAt: 1, requester: "a,b", recipient: Array(repeating: 1, count: 32), approval: [])
        #expect(Redo(steps: [RedoStep(.recordExport(Self.key, .first, export))]).fitted() == .narrowing)
    }

    @Test func `a mark is read back from its texts`() {
        let copy = Provenance(root: Self.key, isCopy: true)
        let marks = [
            ChangeMark.unwritten, ChangeMark(at: Self.place, .narrowing),
            ChangeMark(at: Self.place, inDirectory: Self.key, .harmless),
            ChangeMark(at: Self.place, inDirectory: Self.key, .narrowing).made(in: copy),
            ChangeMark(at: Self.place, .narrowing).made(in: copy),
            ChangeMark(at: Self.place, .harmless).made(in: Provenance(root: Self.key)),
        ]
        for mark in marks { #expect(ChangeMark(placeText: mark.placeText, redoText: mark.redo.text) == mark) }
        for text in [
            "", "x", ":-", "x:-", "copy:-", "copy:\(Self.place.text)", "x/\(Self.place.text)", "/\(Self.place.text)",
            "\(Self.key)/\(Self.key)/-",
        ] {
            #expect(ChangeMark(placeText: text, redoText: "harmless") == nil)
        }
    }

    @Test func `a cancellation undoes only earlier schedules of its versions`() {
        let other = Self.schedule(1, of: KeyID(high: 9, low: 9))
        let schedule = Redo(steps: [Self.schedule(2), Self.schedule(1), other])
        #expect(Redo.netted([schedule, Self.cancel(2)])[0].steps == [Self.schedule(1), other])
        let netted = Redo.netted([schedule, Self.cancel(nil), schedule])
        #expect(netted == [Redo(steps: [other]), Self.cancel(nil), schedule])
    }

    @Test func `a call with several commands of the directory is lost with its last one`() {
        let trail = Trail(marks: [Trail.Mark(id: Self.key, term: 2, first: 5, last: 9)])
        let first = ChangeMark(after: nil, .setOperators([]), at: 6, on: trail)
        let both = ChangeMark(after: first, .setVoters([1]), at: 7, on: trail)
        let place = TrailPlace(mark: Self.key, number: 1, index: 7)
        #expect(both == ChangeMark(at: place, inDirectory: Self.key, .narrowing))
        #expect(ChangeMark(after: nil, .setVoters([1]), at: 7, on: Trail()) == nil)
    }

    @Test func `every kind of resource has a role`() {
        #expect(Set(ResourceRole.byKind.keys) == Set(ResourceKind.shipped.map(\.name)))
    }
}
