package import ClientAPI
import ProgramSupport

/// Fetches the keys of the issuers that login methods name, and stores them.
package struct LoginKeySync {
    /// What came of one method.
    package struct Outcome: Encodable {
        package let method: String
        package let keys: UInt32
        package let changed: Bool
    }

    /// A put may come between reading a method and storing its keys.
    private static let maximumAttempts = 3

    /// Nil for all methods of the tenant.
    private let name: String?
    private let scope: String
    private let fetcher: IssuerKeyFetcher

    /// `authorities` and `tokenFile` are the paths of a PEM file and of a bearer token for the issuer.
    package init(of name: String?, in scope: String, authorities: String?, tokenFile: String?) {
        self.name = name
        self.scope = scope
        fetcher = IssuerKeyFetcher(authorities: authorities, tokenFile: tokenFile)
    }

    /// Also returns the methods that keep their former keys, because one issuer that is down holds up no other.
    package func run(at client: FailoverClient) async throws -> (outcomes: [Outcome], failed: [String]) {
        var outcomes: [Outcome] = []
        var failed: [String] = []
        for method in try await methods(at: client) {
            do {
                outcomes.append(try await sync(method, at: client))
            } catch {
                guard name == nil else { throw error }
                Console.complain("claviger: \(method.name): \(error)")
                failed.append(method.name)
            }
        }
        return (outcomes, failed)
    }

    private func methods(at client: FailoverClient) async throws -> [Claviger_V1_LoginMethod] {
        var methods: [Claviger_V1_LoginMethod]
        if let name {
            methods = [try await client.loginMethod(name, in: scope).method]
        } else {
            methods = try await client.listLoginMethods(in: scope)
        }
        methods.removeAll { $0.keySource == nil }
        guard !methods.isEmpty else {
            let subject = name.map { "the method \($0) has no" } ?? "no login method of \(scope) has a"
            throw CommandFailure("\(subject) discoveryURL or jwksURL, so there is nothing to fetch")
        }
        return methods
    }

    private func sync(_ listed: Claviger_V1_LoginMethod, at client: FailoverClient) async throws -> Outcome {
        var method = listed
        var attempts = 0
        while true {
            attempts += 1
            let keySet = try await fetcher.keySet(of: method)
            do throws(ClientError) {
                let stored = try await client.setLoginKeys(of: method, to: keySet, in: scope)
                return Outcome(method: method.name, keys: stored.keyCount, changed: stored.changed)
            } catch {
                guard error.code == .generationConflict, attempts < Self.maximumAttempts else { throw error }
            }
            method = try await client.loginMethod(method.name, in: scope).method
            guard method.keySource != nil else {
                throw CommandFailure("the method was replaced meanwhile, and no longer has a URL for its keys")
            }
        }
    }
}
