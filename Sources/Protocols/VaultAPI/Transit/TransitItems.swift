import HTTPFormats
import KeyModel
import NIOHTTP1
import StrictJSON
import TransitOperations

/// The items of a request: those of `batch_input`, or else the request itself.
struct TransitItems {
    /// The fields of one result.
    typealias Fields = KeyValuePairs<String, JSON?>

    let all: [VaultParameters]
    private let isBatch: Bool

    init(of parameters: VaultParameters) throws(VaultError) {
        guard let batch = try parameters.array("batch_input") else {
            all = [parameters]
            isBatch = false
            return
        }
        // The items do not inherit a padding, so it would be lost without a word.
        try parameters.requireOAEP()
        try VaultFields.besideBatch.check(parameters)
        guard !batch.isEmpty else { throw .invalid("missing batch input to process") }
        guard batch.count <= TransitService.maximumBatchItems else {
            throw .invalid("batch_input has more than \(TransitService.maximumBatchItems) items: split the request")
        }
        all = try batch.map { item throws(VaultError) in try VaultParameters(item, named: "an item of batch_input") }
        isBatch = true
    }

    /// Whether the items have a `context`. Throws unless all have one, or none.
    func haveContext() throws(VaultError) -> Bool {
        let count = all.count { item in item["context"].map { $0.text != "" } ?? false }
        guard count == 0 || count == all.count else {
            throw .invalid("context should be set either in all the request blocks or in none")
        }
        return count > 0
    }

    /// An item that cannot be read gets its error, and does not keep the others from being served.
    func read<Item>(_ readItem: (VaultParameters) throws(VaultError) -> Item) -> TransitBatch<Item> {
        all.map { item in
            do throws(VaultError) {
                return .success(try readItem(item))
            } catch {
                return .failure(KMSError(error))
            }
        }
    }

    /// The answer to the request. `status` is that of a batch in which some or all items have failed.
    func reply<Value>(
        _ results: TransitBatch<Value>, status: FailureStatus = .ok, fields: (Value) -> Fields
    ) throws(KMSError) -> VaultReply {
        guard isBatch else { return .data(JSON(fields(try results[0].get()))) }
        var failures = 0
        var answers: [JSON] = []
        for (item, result) in zip(all, results) {
            var members: [(key: String, value: JSON)]
            switch result {
            case .success(let value): members = fields(value).compactMap { name, value in value.map { (name, $0) } }
            case .failure(let error):
                members = [("error", .string(error.message))]
                failures += 1
            }
            members.append(("reference", .string((try? item.text("reference")) ?? "")))
            answers.append(.object(members))
        }
        let code = failures == 0 ? .ok : failures == results.count ? status.ofAll : status.ofSome
        return .data(JSON(["batch_results": .array(answers)]), status: code)
    }

    /// The statuses of a batch with failed items.
    struct FailureStatus {
        /// Vault answers 200 to every batch but those of `encrypt` and `decrypt`.
        static let ok = FailureStatus(ofSome: .ok, ofAll: .ok)

        let ofSome: HTTPResponseStatus
        let ofAll: HTTPResponseStatus

        /// 400, unless `partial_failure_response_code` names another status for a batch with some results.
        static func requested(in parameters: VaultParameters) throws(VaultError) -> FailureStatus {
            let code = try parameters.integer("partial_failure_response_code").flatMap { $0 == 0 ? nil : $0 } ?? 400
            let status = HTTPResponseStatus(statusCode: code)
            guard (200...599).contains(code), status.mayHaveResponseBody else {
                throw .invalid("partial_failure_response_code must be a status from 200 to 599 that allows a body")
            }
            return FailureStatus(ofSome: status, ofAll: .badRequest)
        }
    }
}
