// Starts and stops the library, also in a forked child.
#include "module.h"

#include <sys/un.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static bool is_initialized;

static pthread_once_t first_start = PTHREAD_ONCE_INIT;
static bool follows_forks;
// Empty if the variable has a path that is too long for a socket.
static char socket_path[sizeof((struct sockaddr_un){0}).sun_path];

void library_lock(void) { pthread_mutex_lock(&lock); }

void library_unlock(void) { pthread_mutex_unlock(&lock); }

bool library_is_initialized(void) { return is_initialized; }

CK_RV library_check_slot(CK_SLOT_ID slot) {
    library_lock();
    CK_RV result = is_initialized ? CKR_OK : CKR_CRYPTOKI_NOT_INITIALIZED;
    library_unlock();
    return result == CKR_OK && slot != ONLY_SLOT ? CKR_SLOT_ID_INVALID : result;
}

const char *library_socket_path(void) { return socket_path; }

// The child has only the thread that forked, which took the lock before. The token stays known, so that a child waits
// for a daemon that restarts.
static void reset_in_child(void) {
    pthread_mutex_init(&lock, NULL);
    is_initialized = false;
    sessions_close_all();
    connections_close(true);
    objects_forget();
}

// The path is kept for the life of the process, because nginx empties the environment of its workers.
static void start_once(void) {
    const char *path = secure_getenv("CLAVIGER_PKCS11_SOCKET");
    if (!path || !*path) path = "/run/claviger/pkcs11.sock";
    if (strlen(path) < sizeof socket_path) strcpy(socket_path, path);
    follows_forks = pthread_atfork(library_lock, library_unlock, reset_in_child) == 0;
}

static CK_RV check_arguments(const CK_C_INITIALIZE_ARGS *arguments) {
    if (!arguments) return CKR_OK;
    int given = 0;
    for (int place = 0; place < 4; place++) given += arguments->mutex_functions[place] != NULL;
    if (arguments->reserved || (given != 0 && given != 4)) return CKR_ARGUMENTS_BAD;
    return given == 0 || (arguments->flags & CKF_OS_LOCKING_OK) ? CKR_OK : CKR_CANT_LOCK;
}

CK_RV C_Initialize(const CK_C_INITIALIZE_ARGS *arguments) {
    CK_RV result = check_arguments(arguments);
    if (result != CKR_OK) return result;
    pthread_once(&first_start, start_once);
    if (!follows_forks) return CKR_HOST_MEMORY;
    library_lock();
    if (is_initialized) result = CKR_CRYPTOKI_ALREADY_INITIALIZED;
    is_initialized = true;
    library_unlock();
    return result;
}

CK_RV C_Finalize(const void *reserved) {
    if (reserved) return CKR_ARGUMENTS_BAD;
    library_lock();
    bool was_initialized = is_initialized;
    is_initialized = false;
    library_unlock();
    if (!was_initialized) return CKR_CRYPTOKI_NOT_INITIALIZED;
    sessions_close_all();
    connections_close(false);
    objects_forget();
    token_forget();
    return CKR_OK;
}
