import FoundationEssentials
package import HTTPServer
import NIOCore
package import NIOHTTP1
package import StrictJSON
import Synchronization
import TimeFormats

/// Frames the answers of the AWS KMS API.
package enum AWSResponse {
    private static let lastDate = Mutex<(seconds: Int64, text: String)>((0, ""))

    /// Every answer has a date, because SDKs correct their clocks by it.
    package static func make(_ body: JSON, status: HTTPResponseStatus = .ok, requestID: String) -> HTTPResponse {
        let headers: HTTPHeaders = [
            "Content-Type": "application/x-amz-json-1.1", "x-amzn-RequestId": requestID, "Date": date,
        ]
        return HTTPResponse(status: status, headers: headers, body: ByteBuffer(bytes: body.bytes))
    }

    private static var date: String {
        let now = Int64(Date().timeIntervalSince1970)
        return lastDate.withLock { last in
            if last.seconds != now { last = (now, TimestampFormat.httpText(seconds: now)) }
            return last.text
        }
    }
}
