import KeyModel
import Testing

@Suite("Trails, and what a placement knows of other histories")
struct TrailTests {
    private static func id(_ number: UInt64) -> MarkID { MarkID(high: 0, low: number) }

    /// Mark N has the term N, and the writes from 10 N to 10 N + 5.
    private static func trail(_ numbers: [UInt64]) -> Trail {
        Trail(marks: numbers.map { Trail.Mark(id: id($0), term: $0, first: 10 * $0, last: 10 * $0 + 5) })
    }

    private static func place(_ mark: UInt64, number: UInt64? = nil, index: UInt64) -> TrailPlace {
        TrailPlace(mark: id(mark), number: number ?? mark, index: index)
    }

    @Test func `a trail has the writes of its marks, and no later one of the same mark`() {
        let trail = Self.trail([1, 2])
        #expect(trail.end == Self.place(2, index: 25))
        #expect([10, 15].map { trail.contains(Self.place(1, index: $0)) } == [.yes, .yes])
        #expect([9, 16, 20].map { trail.contains(Self.place(1, index: $0)) } == [.no, .no, .no])
        #expect(trail.contains(Self.place(7, number: 2, index: 20)) == .no)
        #expect(trail.contains(nil) == .unknown)
        #expect(Trail().contains(Self.place(1, index: 10)) == .unknown)
    }

    @Test func `a shortened trail keeps its root and its numbers, and does not judge what it has dropped`() {
        let short = Self.trail([1, 2, 3]).suffix(1)
        #expect(short.root == Self.id(1) && short.dropped == 2 && short.end == Self.place(3, index: 35))
        #expect(short.contains(Self.place(2, index: 20)) == .unknown)
        #expect(short.contains(Self.place(7, number: 3, index: 30)) == .no)
        #expect(short.isRelated(to: Self.trail([1])) && !short.isRelated(to: Self.trail([3])))
    }

    @Test func `a head continues the trail only with its writes`() {
        let earlier = Self.trail([1, 2]).suffix(1)
        #expect(earlier.continued(by: TrailHead(term: 3, mark: Self.id(3))) == earlier)
        let head = TrailHead(term: 3, mark: Self.id(3), first: 30, last: 35)
        let whole = earlier.continued(by: head)
        #expect(whole.place(ofTerm: 3, index: 31) == Self.place(3, index: 31))
        for (term, index) in [(2, 20), (2, 26), (3, 29), (3, 35), (3, 36), (4, 31)] as [(UInt64, UInt64)] {
            #expect(earlier.place(ofTerm: term, index: index, head: head) == whole.place(ofTerm: term, index: index))
        }
        #expect(head.contradicts(TrailHead(term: 3, mark: Self.id(4))))
        #expect(!head.contradicts(TrailHead(term: 4, mark: Self.id(4))))
    }

    @Test func `a place has one text`() {
        let place = Self.place(1, index: 12)
        #expect(TrailPlace(text: place.text) == place)
        for text in ["", "\(place.mark).1", "\(place.mark).01.12", "\(place.text).1", "x.1.12"] {
            #expect(TrailPlace(text: text) == nil)
        }
    }

    @Test func `runs of repeated writes join, and stay within their limit`() {
        #expect(Branch(mark: Self.id(1), repeated: [7...7, 1...2, 3...4]).repeated == [1...4, 7...7])
        let scattered = (1...UInt64(Branch.maximumRuns + 10)).map { 2 * $0...2 * $0 }
        let branch = Branch(mark: Self.id(1), repeated: scattered)
        #expect(branch.repeated.count == Branch.maximumRuns)
        #expect(!branch.hasRepeated(3) && branch.hasRepeated(scattered[scattered.count - 1].lowerBound))
    }

    @Test func `a merge settles a source, and its writes stay lost`() {
        var history = KnownHistory(trail: Self.trail([1, 2]))
        let name = SourceName(backup: "b")
        let end = Self.place(7, number: 2, index: 22)
        #expect(history.standing(of: name, endingAt: Self.place(1, index: 12)) == .contained)
        #expect(history.standing(of: name, endingAt: end) == .source)
        #expect(history.standing(of: name, endingAt: nil) == .unknown)
        history.ledger.branches = [Branch(mark: end.mark, repeated: [21...21])]
        history.ledger.branches[0].mergedThrough = 22
        #expect(history.standing(of: name, endingAt: end) == .merged)
        #expect(history.standing(of: name, endingAt: Self.place(7, number: 2, index: 23)) == .source)
        #expect(history.hasLost(end) && !history.hasRepeated(end))
        #expect(history.hasRepeated(Self.place(7, number: 2, index: 21)))
    }

    @Test func `a discarded backup does not speak for a remnant`() {
        var history = KnownHistory(trail: Self.trail([1]))
        let end = Self.place(7, number: 2, index: 22)
        history.ledger.branches = [Branch(mark: end.mark)]
        history.ledger.branches[0].discardedThrough = 22
        #expect(history.standing(of: SourceName(backup: "b"), endingAt: end) == .discarded)
        #expect(history.standing(of: SourceName(remnant: "r", at: "n"), endingAt: end) == .source)
    }

    @Test func `a recovered directory lacks the writes of its lost branch, and a lagging one lacks none`() {
        let lacks = { (place: TrailPlace) in
            KnownHistory().lacks(place, ofDirectory: Self.id(1), beside: Self.trail([1, 2]))
        }
        #expect(lacks(Self.place(1, index: 16)))
        #expect(!lacks(Self.place(1, index: 15)))
        #expect(!lacks(Self.place(2, index: 26)))
    }

    @Test func `a new federation lacks only those writes of the former directory that follow the backup`() {
        let (saved, present) = (Self.trail([1, 2, 3]).suffix(1), Self.trail([8]))
        let history = KnownHistory().restoring(directory: saved, into: present)
        let places = [Self.place(2, index: 20), Self.place(3, index: 35), Self.place(3, index: 36)]
        #expect(places.map { history.lacks($0, ofDirectory: Self.id(1), beside: present) } == [false, false, true])
        // What the former trail has dropped hides no loss of the new directory.
        #expect(history.lacks(Self.place(9, number: 2, index: 90), ofDirectory: Self.id(8), beside: present))
        #expect(saved.branches(beside: Self.trail([1])).isEmpty)
    }
}
