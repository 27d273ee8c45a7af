// Signs, verifies and decrypts. The input is collected here and sent with the last call, so an operation outlives the
// daemon. Only a message that is too long for one request is sent in parts.
#include "module.h"

enum { MAXIMUM_INPUT_BYTES = 1000000, PART_BYTES = 1 << 16 };

void operation_end(operation *work) {
    if (work->link) connection_close(work->link);
    buffer_clear(&work->key);
    buffer_clear(&work->input);
    *work = (operation){0};
}

// Every error ends an operation, except that the output does not fit.
static CK_RV end_on_error(operation *work, CK_RV result) {
    if (result != CKR_OK && result != CKR_BUFFER_TOO_SMALL) operation_end(work);
    return result;
}

// The mechanism needs the flag `use`, and the key the attribute `permission`.
static CK_RV begin(operation *work, CK_ULONG use, CK_ULONG permission, const CK_MECHANISM *mechanism,
                   CK_OBJECT_HANDLE key) {
    if (!mechanism) return CKR_ARGUMENTS_BAD;
    if (work->is_active) return CKR_OPERATION_ACTIVE;
    CK_RV result = method_read(mechanism, use, &work->method);
    if (result == CKR_OK) result = object_lend_key(key, permission, work);
    work->is_active = true;
    return end_on_error(work, result);
}

// The beginning that all requests here share.
static buffer request_for(const operation *work) {
    buffer request = {0};
    put_field(&request, work->key.bytes, work->key.size);
    put_number(&request, work->method.type, 8);
    put_number(&request, work->method.hash, 8);
    return request;
}

// Signatures

// Has the daemon hash what was collected.
static CK_RV send_parts(operation *work) {
    CK_RV result = CKR_OK;
    for (size_t start = 0; start < work->input.size && result == CKR_OK; start += PART_BYTES) {
        size_t left = work->input.size - start;
        buffer request = {0};
        buffer reply = {0};
        put_number(&request, work->method.hash, 8);
        put_number(&request, work->link != NULL, 1);
        put_field(&request, work->input.bytes + start, left < PART_BYTES ? left : PART_BYTES);
        result = daemon_ask_on(&work->link, REQUEST_HASH_PART, &request, &reply);
        buffer_clear(&reply);
    }
    work->input.size = 0;
    return result;
}

static CK_RV add_message(operation *work, const CK_BYTE *input, size_t length) {
    if (!input && length > 0) return CKR_ARGUMENTS_BAD;
    while (length > MAXIMUM_INPUT_BYTES - work->input.size) {
        if (!work->method.hashes_input) return CKR_DATA_LEN_RANGE;
        size_t room = MAXIMUM_INPUT_BYTES - work->input.size;
        put_bytes(&work->input, input, room);
        CK_RV result = work->input.failed ? CKR_HOST_MEMORY : send_parts(work);
        if (result != CKR_OK) return result;
        input += room;
        length -= room;
    }
    put_bytes(&work->input, input, length);
    return work->input.failed ? CKR_HOST_MEMORY : CKR_OK;
}

// Sends the rest of the message. With a signature it asks for a verification, and otherwise for a signature.
static CK_RV send_message(operation *work, const CK_BYTE *signature, buffer *reply) {
    CK_RV result = work->link ? send_parts(work) : CKR_OK;
    if (result != CKR_OK) return result;
    buffer request = request_for(work);
    put_number(&request, work->link != NULL, 1);
    put_field(&request, work->input.bytes, work->input.size);
    if (signature) put_field(&request, signature, work->block_size);
    request_kind kind = signature ? REQUEST_VERIFY : REQUEST_SIGN;
    return work->link ? daemon_ask_on(&work->link, kind, &request, reply) : daemon_ask(kind, &request, reply);
}

static CK_RV add_part(operation *work, const CK_BYTE *input, size_t length) {
    if (!work->is_active) return CKR_OPERATION_NOT_INITIALIZED;
    work->has_parts = true;
    return end_on_error(work, add_message(work, input, length));
}

static CK_RV ask_for_signature(operation *work, CK_BYTE *output) {
    buffer reply = {0};
    CK_RV result = send_message(work, NULL, &reply);
    reader fields = reading(&reply);
    reader signature = take_field(&fields);
    if (result == CKR_OK && (signature.failed || signature.size != work->block_size)) result = CKR_DEVICE_ERROR;
    if (result == CKR_OK) memcpy(output, signature.bytes, signature.size);
    buffer_clear(&reply);
    return result;
}

// The length of a signature is known, so asking for it takes no input and costs no signature.
static CK_RV finish_signature(operation *work, const CK_BYTE *input, size_t input_length, CK_BYTE *output,
                              CK_ULONG *output_length) {
    if (!work->is_active) return CKR_OPERATION_NOT_INITIALIZED;
    if (!output_length || (!input && input_length > 0)) return end_on_error(work, CKR_ARGUMENTS_BAD);
    bool fits = output && *output_length >= work->block_size;
    *output_length = work->block_size;
    if (!fits) return output ? CKR_BUFFER_TOO_SMALL : CKR_OK;
    CK_RV result = add_message(work, input, input_length);
    if (result == CKR_OK) result = ask_for_signature(work, output);
    operation_end(work);
    return result;
}

CK_RV C_SignInit(CK_SESSION_HANDLE handle, const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    return session_leave(entered, begin(&entered->signing, CKF_SIGN, CKA_SIGN, mechanism, key));
}

CK_RV C_Sign(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length, CK_BYTE *output,
             CK_ULONG *output_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    operation *work = &entered->signing;
    if (work->has_parts) return session_leave(entered, end_on_error(work, CKR_OPERATION_ACTIVE));
    return session_leave(entered, finish_signature(work, input, input_length, output, output_length));
}

CK_RV C_SignUpdate(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    return result == CKR_OK ? session_leave(entered, add_part(&entered->signing, input, input_length)) : result;
}

CK_RV C_SignFinal(CK_SESSION_HANDLE handle, CK_BYTE *output, CK_ULONG *output_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    return session_leave(entered, finish_signature(&entered->signing, NULL, 0, output, output_length));
}

// Verification

static CK_RV finish_verification(operation *work, const CK_BYTE *input, size_t input_length, const CK_BYTE *signature,
                                 size_t signature_length) {
    if (!work->is_active) return CKR_OPERATION_NOT_INITIALIZED;
    if (!signature || (!input && input_length > 0)) return end_on_error(work, CKR_ARGUMENTS_BAD);
    if (signature_length != work->block_size) return end_on_error(work, CKR_SIGNATURE_LEN_RANGE);
    buffer reply = {0};
    CK_RV result = add_message(work, input, input_length);
    if (result == CKR_OK) result = send_message(work, signature, &reply);
    buffer_clear(&reply);
    operation_end(work);
    return result;
}

CK_RV C_VerifyInit(CK_SESSION_HANDLE handle, const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (!token_has_revision_1()) return session_leave(entered, CKR_FUNCTION_NOT_SUPPORTED);
    return session_leave(entered, begin(&entered->verifying, CKF_VERIFY, CKA_VERIFY, mechanism, key));
}

CK_RV C_Verify(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length, const CK_BYTE *signature,
               CK_ULONG signature_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    operation *work = &entered->verifying;
    if (work->has_parts) return session_leave(entered, end_on_error(work, CKR_OPERATION_ACTIVE));
    return session_leave(entered, finish_verification(work, input, input_length, signature, signature_length));
}

CK_RV C_VerifyUpdate(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    return result == CKR_OK ? session_leave(entered, add_part(&entered->verifying, input, input_length)) : result;
}

CK_RV C_VerifyFinal(CK_SESSION_HANDLE handle, const CK_BYTE *signature, CK_ULONG signature_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    return session_leave(entered, finish_verification(&entered->verifying, NULL, 0, signature, signature_length));
}

// Decryption

static CK_RV ask_for_plaintext(const operation *work, const CK_BYTE *input, CK_BYTE *output, CK_ULONG *output_length) {
    buffer request = request_for(work);
    buffer reply = {0};
    put_field(&request, input, work->block_size);
    CK_RV result = daemon_ask(REQUEST_DECRYPT, &request, &reply);
    reader fields = reading(&reply);
    reader plaintext = take_field(&fields);
    if (result == CKR_OK && plaintext.failed) result = CKR_DEVICE_ERROR;
    if (result == CKR_OK) {
        if (*output_length < plaintext.size) result = CKR_BUFFER_TOO_SMALL;
        if (result == CKR_OK) memcpy(output, plaintext.bytes, plaintext.size);
        *output_length = plaintext.size;
    }
    buffer_clear(&reply);
    return result;
}

// Only the decryption tells the exact length. Without a buffer the answer is the ciphertext's, which always suffices.
static CK_RV finish_decryption(operation *work, const CK_BYTE *input, size_t input_length, CK_BYTE *output,
                               CK_ULONG *output_length) {
    if (!work->is_active) return CKR_OPERATION_NOT_INITIALIZED;
    if (!output_length || (!input && input_length > 0)) return end_on_error(work, CKR_ARGUMENTS_BAD);
    if (input_length != work->block_size) return end_on_error(work, CKR_ENCRYPTED_DATA_LEN_RANGE);
    if (!output) {
        *output_length = work->block_size;
        return CKR_OK;
    }
    CK_RV result = ask_for_plaintext(work, input, output, output_length);
    if (result != CKR_BUFFER_TOO_SMALL) operation_end(work);
    return result;
}

static CK_RV add_ciphertext(operation *work, const CK_BYTE *input, size_t input_length, const CK_BYTE *output,
                            CK_ULONG *output_length) {
    if (!output_length || (!input && input_length > 0)) return CKR_ARGUMENTS_BAD;
    if (input_length > work->block_size - work->input.size) return CKR_ENCRYPTED_DATA_LEN_RANGE;
    *output_length = 0;
    // The caller only asks for the length, and will bring the same part again.
    if (!output) return CKR_OK;
    work->has_parts = true;
    put_bytes(&work->input, input, input_length);
    return work->input.failed ? CKR_HOST_MEMORY : CKR_OK;
}

CK_RV C_DecryptInit(CK_SESSION_HANDLE handle, const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    return session_leave(entered, begin(&entered->decrypting, CKF_DECRYPT, CKA_DECRYPT, mechanism, key));
}

CK_RV C_Decrypt(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length, CK_BYTE *output,
                CK_ULONG *output_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    operation *work = &entered->decrypting;
    if (work->has_parts) return session_leave(entered, end_on_error(work, CKR_OPERATION_ACTIVE));
    return session_leave(entered, finish_decryption(work, input, input_length, output, output_length));
}

CK_RV C_DecryptUpdate(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length, const CK_BYTE *output,
                      CK_ULONG *output_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    operation *work = &entered->decrypting;
    if (!work->is_active) return session_leave(entered, CKR_OPERATION_NOT_INITIALIZED);
    return session_leave(entered, end_on_error(work, add_ciphertext(work, input, input_length, output, output_length)));
}

CK_RV C_DecryptFinal(CK_SESSION_HANDLE handle, CK_BYTE *output, CK_ULONG *output_length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    operation *work = &entered->decrypting;
    return session_leave(entered, finish_decryption(work, work->input.bytes, work->input.size, output, output_length));
}
