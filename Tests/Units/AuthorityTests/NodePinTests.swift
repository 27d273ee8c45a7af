import Authority
import Files
import Foundation
import Synchronization
import TestSupport
import Testing

/// To which key the name of a node goes.
@Suite struct NodePinTests {
    private let folder: TemporaryFolder
    private var store: NodePinStore { NodePinStore(state: folder.path) }

    init() throws { folder = try TemporaryFolder() }

    static let admissions: [(pin: NodePin, isCertified: Bool, isAdmitted: Bool)] = [
        (.key("sha256:a"), false, true), (.key("sha256:b"), true, false), (.unseenKey, false, false),
        (.unseenKey, true, true), (.released, false, true),
    ]

    @Test(arguments: admissions) func admits(pin: NodePin, isCertified: Bool, isAdmitted: Bool) {
        #expect(pin.admits("sha256:a", isCertified: isCertified) == isAdmitted)
    }

    static let notes: [(present: NodePin?, next: NodePin)] = [
        (nil, .key("sha256:a")), (.unseenKey, .key("sha256:a")), (.key("sha256:b"), .key("sha256:b")),
        (.released, .released),
    ]

    @Test(arguments: notes) func `what a signer sees replaces no key and no release`(present: NodePin?, next: NodePin) {
        #expect(NodePin.noting(.key("sha256:a"), over: present) == next)
    }

    @Test func `of many keys at once, one gets the name`() throws {
        let winners = Mutex<[String]>([])
        DispatchQueue.concurrentPerform(iterations: 16) { number in
            let key = "sha256:\(number)"
            let outcome = Result { try store.claim("a", for: key, isCertified: false) }
            if case .success(nil) = outcome { winners.withLock { $0.append(key) } }
        }
        let pins = winners.withLock { $0.map(NodePin.key) }
        #expect(pins == [try #require(try store.pin(of: "a"))])
    }

    @Test func `a release admits one further key`() throws {
        #expect(throws: LocatedError.self) { try store.release("a") }
        try store.assign("a", to: "sha256:a")
        #expect(try store.release("a") == "sha256:a")
        #expect(try store.claim("a", for: "sha256:b", isCertified: false) == nil)
        #expect(try store.claim("a", for: "sha256:a", isCertified: true) == .key("sha256:b"))
    }

    @Test func `a damaged pin admits nobody until it is released`() throws {
        try store.prepare()
        try folder.write([], "pins/a")
        #expect(throws: LocatedError.self) { try store.claim("a", for: "sha256:a", isCertified: true) }
        #expect(try store.release("a") == nil)
        #expect(try store.claim("a", for: "sha256:a", isCertified: false) == nil)
    }
}
