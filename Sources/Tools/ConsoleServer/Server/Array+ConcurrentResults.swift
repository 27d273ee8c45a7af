extension Array where Element: Sendable {
    /// Runs the work for all elements at once, so that nodes that are away cost one timeout in all. Keeps the order.
    func concurrentResults<Value: Sendable>(
        _ work: @escaping @Sendable (Element) async throws -> Value
    ) async -> [Result<Value, any Error>] {
        await withTaskGroup(of: (place: Int, result: Result<Value, any Error>).self) { group in
            for (place, element) in enumerated() {
                group.addTask {
                    do {
                        let value = try await work(element)
                        return (place, .success(value))
                    } catch {
                        return (place, .failure(error))
                    }
                }
            }
            var finished: [(place: Int, result: Result<Value, any Error>)] = []
            for await answer in group { finished.append(answer) }
            return finished.sorted { $0.place < $1.place }.map(\.result)
        }
    }
}
