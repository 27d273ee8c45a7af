// Keeps the sessions. The daemon knows nothing of them.
#include "module.h"

// Locked. Handles never repeat, so one from before a fork or a C_Finalize names no other session.
static session *sessions;
static CK_SESSION_HANDLE last_handle;
static CK_ULONG session_count;

static void destroy(session *closed) {
    operation_end(&closed->signing);
    operation_end(&closed->verifying);
    operation_end(&closed->decrypting);
    buffer_clear(&closed->found);
    pthread_mutex_destroy(&closed->lock);
    free(closed);
}

// Locked. The place is that of the list's end if there is no such session.
static session **find(CK_SESSION_HANDLE handle) {
    session **place = &sessions;
    while (*place && (*place)->handle != handle) place = &(*place)->next;
    return place;
}

// Locked. Returns the session if the caller is to destroy it. Otherwise the last call that uses it does.
static session *close_at(session **place) {
    session *closed = *place;
    *place = closed->next;
    closed->is_closed = true;
    session_count--;
    if (session_count == 0) login_end();
    return closed->users == 0 ? closed : NULL;
}

CK_RV session_enter(CK_SESSION_HANDLE handle, session **entered) {
    library_lock();
    bool is_initialized = library_is_initialized();
    session *found = is_initialized ? *find(handle) : NULL;
    if (found) found->users++;
    library_unlock();
    if (!found) return is_initialized ? CKR_SESSION_HANDLE_INVALID : CKR_CRYPTOKI_NOT_INITIALIZED;
    pthread_mutex_lock(&found->lock);
    library_lock();
    bool is_closed = found->is_closed;
    library_unlock();
    if (is_closed) return session_leave(found, CKR_SESSION_CLOSED);
    *entered = found;
    return CKR_OK;
}

CK_RV session_leave(session *entered, CK_RV result) {
    pthread_mutex_unlock(&entered->lock);
    library_lock();
    entered->users--;
    bool is_last_user = entered->is_closed && entered->users == 0;
    library_unlock();
    if (is_last_user) destroy(entered);
    return result;
}

void sessions_close_all(void) {
    for (bool has_more = true; has_more;) {
        library_lock();
        has_more = sessions != NULL;
        session *unused = has_more ? close_at(&sessions) : NULL;
        library_unlock();
        if (unused) destroy(unused);
    }
}

void sessions_count(CK_ULONG *all, CK_ULONG *writing) {
    library_lock();
    *all = session_count;
    *writing = 0;
    for (const session *open = sessions; open; open = open->next) *writing += open->may_write;
    library_unlock();
}

CK_RV C_OpenSession(CK_SLOT_ID slot, CK_ULONG flags, void *application, void (*notify)(void),
                    CK_SESSION_HANDLE *handle) {
    (void)application;
    (void)notify;
    CK_RV result = library_check_slot(slot);
    if (result != CKR_OK) return result;
    if (!handle) return CKR_ARGUMENTS_BAD;
    if (!(flags & CKF_SERIAL_SESSION)) return CKR_SESSION_PARALLEL_NOT_SUPPORTED;
    result = token_check_present();
    if (result != CKR_OK) return result;
    session *opened = calloc(1, sizeof *opened);
    if (!opened) return CKR_HOST_MEMORY;
    pthread_mutex_init(&opened->lock, NULL);
    opened->may_write = (flags & CKF_RW_SESSION) != 0;
    library_lock();
    if (session_count >= MAXIMUM_SESSIONS) result = CKR_SESSION_COUNT;
    if (!library_is_initialized()) result = CKR_CRYPTOKI_NOT_INITIALIZED;
    if (result == CKR_OK) {
        opened->handle = ++last_handle;
        opened->next = sessions;
        sessions = opened;
        session_count++;
        *handle = opened->handle;
    }
    library_unlock();
    if (result != CKR_OK) destroy(opened);
    return result;
}

CK_RV C_CloseSession(CK_SESSION_HANDLE handle) {
    CK_RV result = library_check_slot(ONLY_SLOT);
    if (result != CKR_OK) return result;
    library_lock();
    session **place = find(handle);
    if (!*place) result = CKR_SESSION_HANDLE_INVALID;
    session *unused = *place ? close_at(place) : NULL;
    library_unlock();
    if (unused) destroy(unused);
    return result;
}

CK_RV C_CloseAllSessions(CK_SLOT_ID slot) {
    CK_RV result = library_check_slot(slot);
    if (result == CKR_OK) sessions_close_all();
    return result;
}

CK_RV C_GetSessionInfo(CK_SESSION_HANDLE handle, CK_SESSION_INFO *info) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (!info) return session_leave(entered, CKR_ARGUMENTS_BAD);
    library_lock();
    bool is_logged_in = login_is_active();
    library_unlock();
    *info = (CK_SESSION_INFO){.slot = ONLY_SLOT, .flags = CKF_SERIAL_SESSION};
    if (entered->may_write) {
        info->flags |= CKF_RW_SESSION;
        info->state = is_logged_in ? CKS_RW_USER_FUNCTIONS : CKS_RW_PUBLIC_SESSION;
    } else {
        info->state = is_logged_in ? CKS_RO_USER_FUNCTIONS : CKS_RO_PUBLIC_SESSION;
    }
    return session_leave(entered, CKR_OK);
}

// The standard keeps these two functions for old programs, and prescribes their result.
CK_RV C_GetFunctionStatus(CK_SESSION_HANDLE handle) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    return result == CKR_OK ? session_leave(entered, CKR_FUNCTION_NOT_PARALLEL) : result;
}

CK_RV C_CancelFunction(CK_SESSION_HANDLE handle) { return C_GetFunctionStatus(handle); }
