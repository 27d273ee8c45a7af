import Administration
import ClientAPI
import Compliance

/// The calls of the map and its drill.
enum MapRoutes {
    private struct Update: Encodable {
        let revision: Int
        let map: MapPicture
        let events: [Timeline.Event]
        let eventsSince: Int64?
        let drill: DrillRunner.Progress?
    }

    static let all = [
        Route("map", fields: ["after"]) { call in
            let frame = await call.state.map.frame(after: try call.number("after", in: 0...Int.max))
            guard let frame else { throw ClientError(.cancelled, "the console is stopping") }
            return Update(
                revision: frame.revision, map: frame.picture, events: frame.timeline.events,
                eventsSince: frame.timeline.since, drill: call.state.drills.progress)
        },
        Route("drill/start", fields: ["region", "hard", "holdSeconds", "aroundSeconds"]) { call in
            let region = try call.text("region")
            let isHard = try call.flag("hard")
            var order = DrillOrder(region: region, cloud: nil, isHard: isHard)
            order.hold = try call.number("holdSeconds", in: 1...1800).map { Duration.seconds($0) }
            if let around = try call.number("aroundSeconds", in: 1...600) { order.around = .seconds(around) }
            try await call.state.drills.start(order, region: region, isHard: isHard)
            return true
        },
        Route("drill/stop") { call in
            call.state.drills.stop()
            return true
        },
        Route("drill/report") { call in
            guard let result = call.state.drills.result else {
                throw ClientError(.invalidRequest, "no drill has finished in this console; run one first")
            }
            return String(decoding: try await result.signedReport(as: .html, by: call.client), as: UTF8.self)
        },
    ]
}
