import Administration
import ArgumentParser
import AuditFormats
import ClientAPI

/// The calls of the audit page. `conditions` are options of `audit search`, each as `--name=value`.
enum AuditRoutes {
    private static let scope = ["placement", "nodes"]
    /// The labels of the form's fields, by the options that they stand for.
    private static let labels = [
        "--since": "Since", "--until": "Until", "--action": "Action", "--outcome": "Outcome",
        "--principal": "Principal", "--tenant": "Tenant", "--key": "Key", "--secret": "Secret",
        "--request-id": "Request ID", "--trace-id": "Trace ID",
    ]

    static let all = [
        Route("audit/words") { _ in ["actions": AuditVocabulary.actions, "outcomes": AuditVocabulary.outcomes] },
        Route("audit/search", fields: scope + ["conditions", "places", "limit"]) { call in
            let conditions = try conditions(of: call)
            let step = try await AuditSearch(
                of: sources(of: call, notingGaps: true), from: places(of: call), for: conditions,
                limit: call.number("limit", in: 1...200) ?? 50, by: call.client)
            if step.rows.isEmpty, step.next == nil, try places(of: call).isEmpty {
                try worded { try conditions.explainEmptyResult(in: call.optionalText("placement")) }
            }
            return step
        },
        Route("audit/follow", fields: scope + ["conditions", "places"]) { call in
            try await AuditNews(
                of: sources(of: call), from: places(of: call), for: conditions(of: call), by: call.client)
        },
        Route("audit/verify", fields: scope) { call in
            let verdicts = try await AuditVerification.verdicts(on: sources(of: call), by: call.client)
            guard !verdicts.isEmpty else { throw CommandFailure("there is neither a head nor a record to verify") }
            return verdicts
        },
    ]

    private static func sources(of call: RouteCall, notingGaps: Bool = false) async throws -> [AuditSource] {
        let placement = try call.optionalText("placement")
        let nodes = try call.texts("nodes")
        guard placement != nil || !nodes.isEmpty else {
            throw ClientError(.invalidRequest, "a placement or a node is required")
        }
        return try await AuditSource.all(of: placement, at: nodes, notingGaps: notingGaps, by: call.client)
    }

    private static func places(of call: RouteCall) throws -> [LogPlace] {
        try call.texts("places").map { try LogPlace(parsing: $0) }
    }

    private static func conditions(of call: RouteCall) throws -> AuditConditions {
        let options = try call.texts("conditions")
        let placement = try call.optionalText("placement")
        return try worded {
            let conditions = try AuditConditions.parse(options)
            try conditions.check(in: placement)
            return conditions
        }
    }

    /// Gives an error of the options the words that the command prints, with the form's fields for options.
    private static func worded<Value>(_ body: () throws -> Value) throws(ClientError) -> Value {
        do {
            return try body()
        } catch {
            throw ClientError(.invalidRequest, namingFields(in: AuditConditions.message(for: error)))
        }
    }

    /// Replaces whole words only, so that a quoted value stays as the user typed it.
    private static func namingFields(in message: String) -> String {
        let text = message.replacing("'--since <time>'", with: "--since").replacing("'--until <time>'", with: "--until")
            .replacing("specify --node instead of a placement", with: "fill in Node, and choose all its records")
        let words = text.split(separator: " ", omittingEmptySubsequences: false).map { word -> String in
            let option = word.prefix { $0 != ":" }
            return (labels[String(option)] ?? String(option)) + String(word.dropFirst(option.count))
        }
        return words.joined(separator: " ")
    }
}
