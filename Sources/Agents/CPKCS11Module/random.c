// Gets random bytes from the federation.
#include "module.h"

enum { MAXIMUM_RANDOM_BYTES = 1 << 16 };

static CK_RV ask_for_bytes(CK_BYTE *output, size_t length) {
    buffer request = {0};
    buffer reply = {0};
    put_number(&request, length, 4);
    CK_RV result = daemon_ask(REQUEST_RANDOM, &request, &reply);
    reader fields = reading(&reply);
    reader random = take_field(&fields);
    if (result == CKR_OK && random.size != length) result = CKR_DEVICE_ERROR;
    if (result == CKR_OK) memcpy(output, random.bytes, length);
    buffer_clear(&reply);
    return result;
}

CK_RV C_GenerateRandom(CK_SESSION_HANDLE handle, CK_BYTE *output, CK_ULONG length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (!output && length > 0) result = CKR_ARGUMENTS_BAD;
    for (CK_ULONG start = 0; start < length && result == CKR_OK; start += MAXIMUM_RANDOM_BYTES) {
        size_t left = length - start;
        result = ask_for_bytes(output + start, left < MAXIMUM_RANDOM_BYTES ? left : MAXIMUM_RANDOM_BYTES);
    }
    return session_leave(entered, result);
}

CK_RV C_SeedRandom(CK_SESSION_HANDLE handle, const CK_BYTE *seed, CK_ULONG length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    return session_leave(entered, !seed && length > 0 ? CKR_ARGUMENTS_BAD : CKR_RANDOM_SEED_NOT_SUPPORTED);
}
