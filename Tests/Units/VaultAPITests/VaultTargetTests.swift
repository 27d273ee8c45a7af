import HTTPFormats
import NIOHTTP1
import Testing
import VaultAPI

@Suite("The target of a request to the Vault API")
struct VaultTargetTests {
    private func target(_ path: String, _ method: HTTPMethod = .GET, query: String? = nil) throws -> VaultTarget {
        try VaultTarget(method: method, path: "/v1/" + path, query: query)
    }

    @Test func `a path is decoded once and cleaned`() throws {
        #expect(try target("secret//data/./a%2Fb/").segments == ["secret", "data", "a", "b"])
        #expect(try target("secret/data/a%252Fb+c").segments == ["secret", "data", "a%2Fb+c"])
        #expect(try target("secret/data/").endsInSlash)
    }

    @Test func `a combining mark does not hide the slash before it`() throws {
        #expect(
            try target("secret/%CC%81a").segments.map { Array($0.utf8) } == [Array("secret".utf8), [0xCC, 0x81, 0x61]])
    }

    @Test(arguments: ["a/../b", "a/%2e%2E/b", "a%2f..%2fb", "a%", "a%4", "a%zz", "a%00", "a%0Ab", "a%ff"])
    func `a path that could mean something else is refused`(path: String) {
        let error = #expect(throws: VaultError.self) { try target(path) }
        #expect(error?.status == .badRequest)
    }

    @Test func `a list has two spellings`() throws {
        #expect(try target("a", .RAW(value: "LIST")).method == .list)
        #expect(try target("a", query: "x=1&list=true").method == .list)
        #expect(try target("a", query: "list=false").method == .read)
        #expect(try target("a", .POST, query: "list=true").method == .write)
        #expect(throws: VaultError.self) { try target("a", query: "list=maybe") }
        #expect(throws: VaultError.unsupportedMethod) { try target("a", .OPTIONS) }
    }
}
