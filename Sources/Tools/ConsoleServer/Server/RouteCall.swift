import ClientAPI
import StrictJSON

/// The fields of one request, and what a route may use to answer it.
struct RouteCall: Sendable {
    let state: ConsoleState
    /// Empty before the login.
    let token: String
    private let body: JSON

    var settings: ConsoleSettings { state.settings }
    /// It refuses placements that `--jurisdiction` closes.
    var client: FailoverClient { state.settings.client }

    init(_ bytes: [UInt8], fields: [String], token: String, state: ConsoleState) throws(ClientError) {
        do {
            body = try JSON(parsing: bytes)
        } catch {
            throw ClientError(.invalidRequest, "the request is not JSON: \(error)")
        }
        guard case .object(let members) = body else { throw ClientError(.invalidRequest, "the request is no object") }
        guard members.allSatisfy({ fields.contains($0.key) }) else {
            throw ClientError(
                .invalidRequest, "the request may only have the fields [\(fields.joined(separator: ", "))]")
        }
        self.token = token
        self.state = state
    }

    /// A text that must be there, and not be empty.
    func text(_ name: String) throws(ClientError) -> String {
        guard let text = try optionalText(name) else { throw ClientError(.invalidRequest, "\(name) is required") }
        return text
    }

    /// Nil if the field is absent or empty.
    func optionalText(_ name: String) throws(ClientError) -> String? {
        guard let value = body[name] else { return nil }
        guard let text = value.text else { throw Self.wrong(name, "a text") }
        return text.isEmpty ? nil : text
    }

    /// Empty if the field is absent.
    func texts(_ name: String) throws(ClientError) -> [String] {
        guard let value = body[name] else { return [] }
        guard case .array(let items) = value, items.allSatisfy({ $0.text != nil }) else {
            throw Self.wrong(name, "a list of texts")
        }
        return items.compactMap(\.text)
    }

    /// False if the field is absent.
    func flag(_ name: String) throws(ClientError) -> Bool {
        guard let value = body[name] else { return false }
        guard case .bool(let flag) = value else { throw Self.wrong(name, "true or false") }
        return flag
    }

    /// Nil if the field is absent.
    func number<Number: FixedWidthInteger>(_ name: String, in range: ClosedRange<Number>) throws(ClientError) -> Number?
    {
        guard let value = body[name] else { return nil }
        guard case .number(let digits) = value, let number = Number(digits), range.contains(number) else {
            throw Self.wrong(name, "a whole number from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    private static func wrong(_ name: String, _ expected: String) -> ClientError {
        ClientError(.invalidRequest, "\(name) must be \(expected)")
    }
}
