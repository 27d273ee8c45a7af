/// Why the rest of one resource cannot be rewritten. Other resources can.
struct ResourceRefusal: Error {
    let message: String
    var isForbidden = false
}
