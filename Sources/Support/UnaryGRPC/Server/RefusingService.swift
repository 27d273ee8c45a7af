import Transport

/// Answers every call of a connection whose certificate was not admitted with the reason.
struct RefusingService: UnaryService {
    let methods: [String]
    let refusal: AdmissionRefusal

    func handle(_ call: UnaryCall) {
        call.fail(GRPCStatus(refusal.isFinal ? .unauthenticated : .unavailable, refusal.reason, wasProcessed: false))
    }
}
