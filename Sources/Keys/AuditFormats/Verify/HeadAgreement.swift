/// The heads of one placement that count, out of what its holders show. No single holder can add a replica or a key,
/// or pass for a former holder.
package struct HeadAgreement: Sendable {
    /// A head and its key, by the word of one holder.
    package struct Shown: Sendable {
        package let key: HeadKey
        package let head: SignedHead

        package init(key: HeadKey, head: SignedHead) {
            self.key = key
            self.head = head
        }
    }

    /// Those that most answers have.
    package private(set) var keys: [HeadKey] = []
    /// All that were shown with these keys: holders lag, and each further head only adds to what records must fit.
    package private(set) var heads: [SignedHead] = []
    /// Keys that too few answers have: invented, or anchored a moment ago.
    package private(set) var unconfirmed: [HeadKey] = []

    /// - Parameters:
    ///   - answers: one of each node that has answered.
    ///   - holders: the nodes that the directory names.
    package init(answers: [[Shown]], holders: [String]) {
        func most(_ say: (Shown) -> Bool) -> Bool { answers.count { $0.contains(where: say) } * 2 > answers.count }
        for shown in answers.joined() {
            let key = shown.key
            guard most({ $0.key == key }) else {
                if !unconfirmed.contains(key) { unconfirmed.append(key) }
                continue
            }
            var head = shown.head
            // The directory is read from one node too, which may be the one in question.
            head.isHolder = holders.contains(key.node) || most { $0.key == key && $0.head.isHolder }
            if !keys.contains(key) { keys.append(key) }
            if !heads.contains(head) { heads.append(head) }
        }
    }
}
