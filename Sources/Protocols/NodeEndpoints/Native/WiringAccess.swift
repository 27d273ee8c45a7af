package import KeyOperations
package import NIOCore
package import UnaryGRPC

package struct AccessHandler: AsyncUnaryService {
    package let methods: [String] = []
    package static let operations: [String] = []
    package init(service: KeyService, metrics: OperationMetrics) {}
    package func handle(_ call: UnaryCall) async throws -> ByteBuffer { ByteBuffer() }
}
