import CPKCS11
import Glibc

/// A session with one token of a loaded PKCS #11 module (OASIS PKCS #11 2.40). Only `ModuleHost` has one.
struct TokenSession {
    let functions: CK_FUNCTION_LIST
    let handle: CK_SESSION_HANDLE
    let slot: CK_SLOT_ID

    init(module: String, token: String) throws(SealError) {
        guard let library = dlopen(module, RTLD_NOW | RTLD_LOCAL) else {
            let reason = dlerror().map { String(cString: $0) } ?? module
            throw SealError(.unavailable, "the module cannot be loaded: \(reason)")
        }
        guard let symbol = dlsym(library, "C_GetFunctionList") else {
            throw SealError(.unavailable, "\(module) is not a PKCS #11 module")
        }
        typealias Entry = @convention(c) (UnsafeMutablePointer<UnsafeMutablePointer<CK_FUNCTION_LIST>?>) -> CK_RV
        var list: UnsafeMutablePointer<CK_FUNCTION_LIST>?
        try Self.check(unsafeBitCast(symbol, to: Entry.self)(&list), "C_GetFunctionList")
        guard let functions = list?.pointee else {
            throw SealError(.unavailable, "\(module) provides no PKCS #11 functions")
        }
        var arguments = CK_C_INITIALIZE_ARGS()
        arguments.flags = CKF_OS_LOCKING_OK
        var result = functions.C_Initialize?(&arguments)
        // One thread calls, so a module that cannot lock serves as well.
        if result == CKR_CANT_LOCK { result = functions.C_Initialize?(nil) }
        try Self.check(result, "C_Initialize")
        let slot = try Self.slot(of: token, functions)
        var handle = CK_SESSION_HANDLE()
        try Self.check(functions.C_OpenSession?(slot, CKF_SERIAL_SESSION, nil, nil, &handle), "C_OpenSession")
        self.functions = functions
        self.handle = handle
        self.slot = slot
    }

    func close() {
        _ = functions.C_CloseSession?(handle)
        _ = functions.C_Finalize?(nil)
    }

    private static func slot(of token: String, _ functions: CK_FUNCTION_LIST) throws(SealError) -> CK_SLOT_ID {
        var count: CK_ULONG = 0
        try check(functions.C_GetSlotList?(1, nil, &count), "C_GetSlotList")
        var slots = [CK_SLOT_ID](repeating: 0, count: Int(min(count, 65_536)) + 1)
        count = CK_ULONG(slots.count)
        try check(functions.C_GetSlotList?(1, &slots, &count), "C_GetSlotList")
        let matching = slots.prefix(Int(clamping: count)).filter { slot in
            var information = CK_TOKEN_INFO()
            guard functions.C_GetTokenInfo?(slot, &information) == CKR_OK else { return false }
            // The standard pads labels with blanks, and some modules with zeros.
            var label = withUnsafeBytes(of: information.label) { Array($0.prefix { $0 != 0 }) }
            while label.last == UInt8(ascii: " ") { label.removeLast() }
            return label.elementsEqual(token.utf8)
        }
        guard let slot = matching.first else { throw SealError(.unavailable, "the module finds no token '\(token)'") }
        guard matching.count == 1 else { throw SealError(.refused, "several tokens have the label '\(token)'") }
        return slot
    }

    // MARK: - Results

    /// Throws unless a function was there and succeeded.
    static func check(_ result: CK_RV?, _ function: String) throws(SealError) {
        guard result == CKR_OK else { throw SealError(.unavailable, describe(result, function)) }
    }

    /// A function and its result for a message. Nil stands for a function that the module lacks.
    static func describe(_ result: CK_RV?, _ function: String) -> String {
        let result = result ?? CKR_FUNCTION_NOT_SUPPORTED
        return "\(function): \(names[result] ?? "0x" + String(result, radix: 16))"
    }

    /// The results that operators meet, by the names that their vendors' manuals use.
    private static let names: [CK_RV: String] = [
        CKR_GENERAL_ERROR: "CKR_GENERAL_ERROR", CKR_FUNCTION_FAILED: "CKR_FUNCTION_FAILED",
        CKR_ARGUMENTS_BAD: "CKR_ARGUMENTS_BAD", CKR_DEVICE_ERROR: "CKR_DEVICE_ERROR",
        CKR_DEVICE_REMOVED: "CKR_DEVICE_REMOVED", CKR_ENCRYPTED_DATA_INVALID: "CKR_ENCRYPTED_DATA_INVALID",
        CKR_FUNCTION_NOT_SUPPORTED: "CKR_FUNCTION_NOT_SUPPORTED",
        CKR_KEY_TYPE_INCONSISTENT: "CKR_KEY_TYPE_INCONSISTENT",
        CKR_KEY_FUNCTION_NOT_PERMITTED: "CKR_KEY_FUNCTION_NOT_PERMITTED",
        CKR_MECHANISM_INVALID: "CKR_MECHANISM_INVALID", CKR_MECHANISM_PARAM_INVALID: "CKR_MECHANISM_PARAM_INVALID",
        CKR_PIN_INCORRECT: "CKR_PIN_INCORRECT", CKR_PIN_INVALID: "CKR_PIN_INVALID",
        CKR_PIN_LEN_RANGE: "CKR_PIN_LEN_RANGE", CKR_PIN_EXPIRED: "CKR_PIN_EXPIRED", CKR_PIN_LOCKED: "CKR_PIN_LOCKED",
        CKR_SESSION_COUNT: "CKR_SESSION_COUNT", CKR_SESSION_HANDLE_INVALID: "CKR_SESSION_HANDLE_INVALID",
        CKR_TOKEN_NOT_PRESENT: "CKR_TOKEN_NOT_PRESENT", CKR_USER_NOT_LOGGED_IN: "CKR_USER_NOT_LOGGED_IN",
    ]
}
