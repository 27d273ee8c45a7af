import NIOHPACK
import Testing
import TraceContext
import UnaryGRPC

@Suite struct TraceParentTests {
    private static let trace = "4bf92f3577b34da6a3ce929d0e0e4736"
    private static let parent = "00f067aa0ba902b7"

    private func head(_ values: [String]) throws -> RequestHead {
        var fields = [(":method", "POST"), (":path", "/a/b"), ("content-type", "application/grpc"), ("te", "trailers")]
        for value in values { fields.append((TraceParent.header, value)) }
        return try RequestHead(HPACKHeaders(fields))
    }

    @Test func `a value of version 0 comes back as it was`() {
        for flags in ["00", "01", "ff"] {
            let text = "00-\(Self.trace)-\(Self.parent)-\(flags)"
            #expect(TraceParent(text)?.text == text)
            #expect(TraceParent(text)?.traceID == Self.trace)
        }
        let small = "00-00000000000000000000000000000001-0000000000000001-00"
        #expect(TraceParent(small)?.text == small)
    }

    @Test func `a later version is read as far as version 0 goes`() {
        for rest in ["", "-", "-what the future brings"] {
            #expect(TraceParent("cc-\(Self.trace)-\(Self.parent)-09\(rest)")?.text == TraceParent.example)
        }
    }

    @Test func `what the standard calls invalid is no trace and no error`() throws {
        let good = TraceParent.example
        let ids = "\(Self.trace)-\(Self.parent)"
        let invalid: [String] = [
            "", String(good.dropLast()), good + "0", good + "-more", good.uppercased(), "ff-\(ids)-01", "cc-\(ids)-01x",
            "0g-\(ids)-01", "00-\(ids)-0g", "00_\(ids)-01", "00-\(ids)-é",
            "00-\(String(repeating: "0", count: 32))-\(Self.parent)-01", "00-\(Self.trace)-0000000000000000-01",
        ]
        for text in invalid { #expect(try head([text]).traceParent == nil, "\(text)") }
    }

    @Test func `a request has a trace only if it names exactly one`() throws {
        let good = TraceParent.example
        #expect(try head([good]).traceParent?.text == good)
        #expect(TraceParent(headerValues: [good])?.text == good)
        let others: [[String]] = [[], [good, good], ["junk", good], [good, good, good]]
        for values in others {
            #expect(try head(values).traceParent == nil)
            #expect(TraceParent(headerValues: values) == nil)
        }
    }
}
