// Keeps the login, which all sessions of the process share. The daemon checks the PIN.
#include "module.h"

// Locked. The length is zero without a login.
static CK_BYTE current_pin[LONGEST_PIN];
static size_t current_length;
static uint64_t login_number;

bool login_is_active(void) { return current_length > 0; }

void login_end(void) {
    explicit_bzero(current_pin, sizeof current_pin);
    current_length = 0;
}

uint64_t login_put_pin(buffer *target) {
    library_lock();
    put_field(target, current_pin, current_length);
    uint64_t number = login_number;
    library_unlock();
    return number;
}

void login_reject(uint64_t number) {
    library_lock();
    if (number == login_number) login_end();
    library_unlock();
}

// The token has no security officer, so no PIN is that user's. The standard puts two other refusals first.
static CK_RV refuse_officer(bool is_logged_in) {
    if (is_logged_in) return CKR_USER_ANOTHER_ALREADY_LOGGED_IN;
    CK_ULONG all = 0;
    CK_ULONG writing = 0;
    sessions_count(&all, &writing);
    return writing < all ? CKR_SESSION_READ_ONLY_EXISTS : CKR_PIN_INCORRECT;
}

static CK_RV log_in(const session *entered, CK_ULONG user, const CK_BYTE *pin, CK_ULONG length) {
    if (user == CKU_CONTEXT_SPECIFIC) return CKR_OPERATION_NOT_INITIALIZED;
    if (user != CKU_USER && user != CKU_SO) return CKR_USER_TYPE_INVALID;
    library_lock();
    bool is_logged_in = login_is_active();
    library_unlock();
    if (user == CKU_SO) return refuse_officer(is_logged_in);
    if (is_logged_in) return CKR_USER_ALREADY_LOGGED_IN;
    if (!pin) return CKR_ARGUMENTS_BAD;
    if (length > LONGEST_PIN) return CKR_PIN_INCORRECT;
    buffer request = {0};
    buffer reply = {0};
    put_field(&request, pin, length);
    CK_RV result = daemon_ask(REQUEST_LOG_IN, &request, &reply);
    buffer_clear(&reply);
    if (result != CKR_OK) return result;
    library_lock();
    // Nothing would end a login that outlives the last session.
    if (entered->is_closed) {
        result = CKR_SESSION_CLOSED;
    } else if (login_is_active()) {
        result = CKR_USER_ALREADY_LOGGED_IN;
    } else {
        memcpy(current_pin, pin, length);
        current_length = length;
        login_number++;
    }
    library_unlock();
    return result;
}

CK_RV C_Login(CK_SESSION_HANDLE handle, CK_ULONG user, const CK_BYTE *pin, CK_ULONG length) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    return result == CKR_OK ? session_leave(entered, log_in(entered, user, pin, length)) : result;
}

CK_RV C_Logout(CK_SESSION_HANDLE handle) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    library_lock();
    if (login_is_active()) {
        login_end();
        objects_forget_private();
    } else {
        result = CKR_USER_NOT_LOGGED_IN;
    }
    library_unlock();
    return session_leave(entered, result);
}
