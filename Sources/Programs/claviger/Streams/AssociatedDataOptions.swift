import ArgumentParser
import Bytes

/// What binds a stream or a sealed message to its record.
struct AssociatedDataOptions: ParsableArguments {
    @Option(help: ArgumentHelp("A text that binds a stream. Encrypt and decrypt need the same.", valueName: "text"))
    var associatedData: String?

    @Option(help: ArgumentHelp("Like --associated-data, for any bytes in hexadecimal digits.", valueName: "digits"))
    var associatedDataHex: String?

    var isGiven: Bool { associatedData != nil || associatedDataHex != nil }

    func validate() throws { _ = try bytes() }

    func bytes() throws -> [UInt8] {
        guard let digits = associatedDataHex else {
            let text = associatedData ?? ""
            // Swift puts this character in place of bytes that are not UTF-8, so different values would become equal.
            guard !text.unicodeScalars.contains(where: { $0.value == 0xFFFD }) else {
                throw ValidationError("--associated-data takes UTF-8 without U+FFFD; use --associated-data-hex")
            }
            return Array(text.utf8)
        }
        guard associatedData == nil else {
            throw ValidationError("--associated-data and --associated-data-hex cannot be combined")
        }
        guard let decoded = Hexadecimal.decode(digits) else {
            throw ValidationError("--associated-data-hex takes an even number of hexadecimal digits, such as ff01")
        }
        return decoded
    }
}
