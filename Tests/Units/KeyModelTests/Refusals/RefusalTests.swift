import Foundation
import KeyModel
import Testing

/// One line of `PinnedRefusals`.
struct PinnedRefusal {
    let number: UInt32
    let name: String
    let kinds: [String]
    let code: String
    /// Nil for a reason that is newer than version 0.2.
    let sentence: String?

    static func all() throws -> [PinnedRefusal] {
        let form = /(\d+) (\w+)\((.*?)\) (\w+)(?: \| (.+))?/
        return try PinnedRefusals.lines.split(separator: "\n").map { line in
            let parts = try #require(line.wholeMatch(of: form), "\(line)")
            return PinnedRefusal(
                number: try #require(UInt32(parts.1)), name: String(parts.2),
                kinds: parts.3.split(separator: ",").map { String($0) }, code: String(parts.4),
                sentence: parts.5.map { String($0) })
        }
    }

    /// The arguments differ by position, so a sentence that swaps two of them fails.
    func sample() throws -> Refusal {
        Refusal(number: number, arguments: try kinds.indices.map { try argument(at: $0) })
    }

    private func argument(at position: Int) throws -> Refusal.Argument {
        let number = UInt32(10 + position)
        switch kinds[position] {
        case "key": return .key(try KeyName(parsing: "eu/acme/k\(position)"))
        case "placement": return .placement(try PlacementName("p\(position)"))
        case "tenant": return .tenant(try TenantName("t\(position)"))
        case "name": return .name("n\(position)")
        case "names": return .names(["a\(position)", "b\(position)"])
        case "alternatives": return .alternatives(["a\(position)", "b\(position)"])
        case "version": return .version(KeyVersionNumber(number))
        case "epoch": return .epoch(EpochNumber(number))
        case "tenantKey": return .tenantKey(TenantKeyNumber(number))
        case "count": return .count(Int(number))
        case "number": return .number(UInt64(number))
        case "id": return .id([0xab, UInt8(position)])
        default:
            try #require(kinds[position] == "detail")
            return .detail(Refusal(.versionExpired))
        }
    }
}

@Suite struct RefusalTests {
    @Test("Every reason is pinned with its number and its code")
    func numbers() throws {
        let pinned = try PinnedRefusal.all().map { "\($0.number) \($0.name) \($0.code)" }
        let present = Refusal.Reason.allCases.map { "\($0.rawValue) \($0) \($0.code.rawValue)" }
        let differences = Set(pinned).symmetricDifference(present).sorted()
        #expect(differences == [])
    }

    @Test("The released sentences are those of version 0.2, byte for byte")
    func releasedSentences() throws {
        for pinned in try PinnedRefusal.all() {
            let sentence = try pinned.sample().releasedSentence
            let expected = pinned.sentence ?? "the command was refused for reason \(pinned.number)"
            #expect(sentence.utf8.elementsEqual(expected.utf8), "\(pinned.name): \(sentence)")
        }
    }

    @Test("Every reason has a sentence for callers, with all placeholders filled")
    func messages() throws {
        for pinned in try PinnedRefusal.all() {
            let message = KMSError(try pinned.sample()).message
            #expect(!message.contains("{") && !message.contains("refused for reason"), "\(pinned.name): \(message)")
        }
    }

    @Test("The error for a refusal has the refusal's code, and its message names no flag")
    func errors() throws {
        for pinned in try PinnedRefusal.all() {
            let refusal = try pinned.sample()
            let error = KMSError(refusal)
            #expect(error.code == refusal.code && error.reason != nil, "\(pinned.name)")
            #expect(!error.message.contains("--"), "\(pinned.name): \(error.message)")
        }
    }

    @Test("Wherever the model makes a refusal, it gives the pinned kinds of arguments in the pinned order")
    func arguments() throws {
        let kinds = Dictionary(uniqueKeysWithValues: try PinnedRefusal.all().map { ($0.name, $0.kinds) })
        let root = URL(fileURLWithPath: #filePath).pathComponents.dropLast(5).joined(separator: "/")
        let folder = root + "/Sources/Keys/KeyModel/"
        var count = 0
        for file in try FileManager.default.subpathsOfDirectory(atPath: folder) where file.hasSuffix(".swift") {
            let source = try String(contentsOfFile: folder + file, encoding: .utf8)
            for call in source.components(separatedBy: "Refusal(").dropFirst() {
                let cases = Self.cases(inArguments: call)
                guard call.first(where: { !$0.isWhitespace }) == ".", let reason = cases.first else { continue }
                #expect(Array(cases.dropFirst()) == kinds[reason], "\(reason) in \(file)")
                count += 1
            }
        }
        #expect(count > 250)
    }

    /// The first word of each argument, up to the parenthesis that closes the list.
    private static func cases(inArguments text: String) -> [String] {
        var arguments = [""]
        var depth = 0
        for character in text {
            if character == "(" { depth += 1 }
            if character == ")" { depth -= 1 }
            if depth < 0 { break }
            guard depth == 0 else { continue }
            if character == "," { arguments.append("") }
            if character.isLetter || character.isNumber { arguments[arguments.count - 1].append(character) }
        }
        return arguments
    }

    @Test("The names of algorithms and of their purposes, which are arguments, are those of version 0.2")
    func purposes() {
        let released = [
            "encrypt": ["aes-256"],
            "sign": ["ed25519", "ecdsa-p256", "ecdsa-p384", "ecdsa-p521", "ecdsa-secp256k1", "ml-dsa-65", "ml-dsa-87"],
            "sign encrypt import": ["rsa-2048", "rsa-3072", "rsa-4096"],
            "mac": ["hmac-sha256", "hmac-sha384", "hmac-sha512"],
            "agree": ["ecdh-p256", "ecdh-p384", "ecdh-p521", "x25519"],
            "encapsulate import": ["ml-kem-768", "ml-kem-1024"],
            "encapsulate": ["x-wing"],
        ]
        for (purposes, algorithms) in released {
            for name in algorithms {
                #expect(Algorithm(rawValue: name)?.purposes.map(\.rawValue).joined(separator: " ") == purposes)
            }
        }
    }

    @Test("Callers are told every action that a grant can name")
    func grantableActions() {
        let words = Refusal(.ungrantableActions).message.split { !$0.isLetter }.map { String($0) }
        for action in Action.allCases {
            var grant = Grant(principal: "spiffe://d/w", actions: [action], expiresAt: 2)
            grant.id = "g"
            let isGrantable = (try? grant.check(at: 1)) != nil
            #expect(words.contains(action.rawValue) == isGrantable, "\(action)")
        }
    }

    @Test("A pending approval is a reason, and its stored sentence begins with what audit records quote")
    func pendingApproval() throws {
        let refusal = Refusal(.approvalPending, .id([0xab]), .count(1), .number(2), .placement(try PlacementName("eu")))
        #expect(refusal.releasedSentence.hasPrefix("request ab has 1 of 2 approvals:"))
        guard case .approvalPending(let requests) = KMSError(refusal).reason else {
            Issue.record("the refusal has another reason")
            return
        }
        #expect(requests.map { "\($0.id) \($0.placement) \($0.approvals) \($0.required)" } == ["[171] eu 1 2"])
    }

    @Test("An unknown reason, and arguments that do not fit, still make an error")
    func unknown() {
        let unknown = KMSError(Refusal(number: 999_999, arguments: [.count(1)]))
        #expect(unknown.description == "internalError: the command was refused for reason 999999")
        #expect(Refusal(.noSuchKey).releasedSentence == "there is no key {0}")
        #expect(Refusal(.noSuchKey, .count(-1), .count(2)).releasedSentence == "there is no key -1")
    }

    @Test("An argument that looks like a placeholder is written as it is")
    func placeholderInArgument() {
        let refusal = Refusal(.duplicateStatement, .name("{1}"), .name("{0}"))
        #expect(refusal.releasedSentence == "policy {1} has two statements {0}")
    }
}
