// What the files of the module share. docs/reference/formats.md describes the protocol with the daemon.
//
// There are two kinds of locks. A session's lock is held for a whole call. The library's lock guards everything else,
// is taken second, and is never held while a request is under way. "Locked" below means the library's lock.
#ifndef CLAVIGER_MODULE_H
#define CLAVIGER_MODULE_H

#define _GNU_SOURCE
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cryptoki.h"

_Static_assert(sizeof(CK_ULONG) == 8, "the daemon writes the numbers in attributes with 8 bytes");

#pragma GCC visibility push(hidden)

enum {
    ONLY_SLOT = 0,
    MAXIMUM_SESSIONS = 4096,
    SHORTEST_PIN = 4,
    LONGEST_PIN = 255,
};

// message.c

// Bytes that grow. After a failed allocation it stays `failed`, so one check at the end suffices.
typedef struct {
    CK_BYTE *bytes;
    size_t size;
    size_t capacity;
    bool failed;
} buffer;

// Bytes that are read from the front. Reading beyond the end gives zeros and sets `failed`.
typedef struct {
    const CK_BYTE *bytes;
    size_t size;
    bool failed;
} reader;

// Returns room for `count` more bytes, which then count as written, or NULL.
CK_BYTE *buffer_extend(buffer *target, size_t count);
void put_bytes(buffer *target, const void *bytes, size_t count);
void put_number(buffer *target, uint64_t number, size_t width);
// A field is a length of 4 bytes, and then that many bytes.
void put_field(buffer *target, const void *bytes, size_t count);
// Fails for pointers that are missing, and for a template beyond the limits.
CK_RV check_template(const CK_ATTRIBUTE *attributes, CK_ULONG count);
// The template must have passed that check.
void put_template(buffer *target, const CK_ATTRIBUTE *attributes, CK_ULONG count);
// Overwrites and frees the bytes, because they may be a PIN or a plaintext.
void buffer_clear(buffer *target);

reader reading(const buffer *source);
uint64_t take_number(reader *source, size_t width);
reader take_field(reader *source);

// library.c

void library_lock(void);
void library_unlock(void);
// Locked.
bool library_is_initialized(void);
// Checks that the library is initialized and has this slot.
CK_RV library_check_slot(CK_SLOT_ID slot);
const char *library_socket_path(void);

// connection.c

typedef struct connection connection;

typedef enum {
    REQUEST_DESCRIBE_TOKEN = 1,
    REQUEST_LOG_IN,
    REQUEST_FIND,
    REQUEST_HASH_PART,
    REQUEST_SIGN,
    REQUEST_DECRYPT,
    REQUEST_RANDOM,
    REQUEST_GENERATE_PAIR,
    REQUEST_CREATE,
    REQUEST_DESTROY,
    // These require a daemon of revision 1.
    REQUEST_SET_ATTRIBUTES,
    REQUEST_VERIFY,
} request_kind;

// Sends a request, and clears it. Without a reply it connects again until its time is over.
CK_RV daemon_ask(request_kind kind, buffer *request, buffer *reply);
// As above for requests that depend on each other. The first one sets `held`, and the others use that connection alone.
CK_RV daemon_ask_on(connection **held, request_kind kind, buffer *request, buffer *reply);
void connection_close(const connection *link);
// Closes the connections that no call uses, or in a forked child all of them.
void connections_close(bool is_forked);

// slot.c

// Fails unless the daemon has answered once since C_Initialize.
CK_RV token_check_present(void);
// Whether the daemon changes attributes and verifies, which that of release 0.3 does not.
bool token_has_revision_1(void);
void token_forget(void);

// login.c

// Locked.
bool login_is_active(void);
// Locked.
void login_end(void);
// Writes the PIN as a field, which is empty without a login, and returns a number for that login.
uint64_t login_put_pin(buffer *target);
// Ends that login, unless another one has followed it.
void login_reject(uint64_t number);

// mechanisms.c

// A mechanism whose parameters were checked.
typedef struct {
    CK_ULONG type;
    CK_ULONG key_type;
    // A CKM_SHA number, or zero if neither the mechanism nor its parameters name a hash.
    CK_ULONG hash;
    // Whether the input is a message of any length, which the daemon hashes.
    bool hashes_input;
} method;

// `use` is the flag of one function, such as CKF_SIGN.
CK_RV method_read(const CK_MECHANISM *mechanism, CK_ULONG use, method *result);

// operations.c

// A signature, a verification or a decryption between its first and its last call.
typedef struct {
    bool is_active;
    bool has_parts;
    method method;
    // The daemon's reference to the key's version.
    buffer key;
    // The length of a signature, or of a ciphertext.
    size_t block_size;
    // What the daemon has not been sent yet.
    buffer input;
    // Set once the daemon hashes a long message, because the hash's state belongs to the connection.
    connection *link;
} operation;

void operation_end(operation *work);

// sessions.c

typedef struct session {
    // These three are locked.
    struct session *next;
    unsigned users;
    bool is_closed;

    CK_SESSION_HANDLE handle;
    bool may_write;
    pthread_mutex_t lock;
    bool is_searching;
    // The handles that the search has found, 8 bytes each, and how many of those bytes were returned.
    buffer found;
    size_t found_offset;
    operation signing;
    operation verifying;
    operation decrypting;
} session;

// On success the caller has the session's lock until `session_leave`, which returns `result`.
CK_RV session_enter(CK_SESSION_HANDLE handle, session **entered);
CK_RV session_leave(session *entered, CK_RV result);
void sessions_close_all(void);
void sessions_count(CK_ULONG *all, CK_ULONG *writing);

// objects.c

// Reads one object of a reply. An object that was seen before keeps its handle, and gets the new attributes.
CK_RV object_store(reader *source, CK_OBJECT_HANDLE *handle);
// Writes the daemon's reference to the object as a field.
CK_RV object_put_reference(CK_OBJECT_HANDLE handle, buffer *target);
// Checks that the key has this type and allows the use, such as CKA_SIGN. Then it fills in `work`.
CK_RV object_lend_key(CK_OBJECT_HANDLE handle, CK_ULONG use, operation *work);
// Invalidates the handles of all objects whose references begin so. `destroyed` is the one that the host has named, or
// zero. The others have gone with that one.
void objects_hide(reader prefix, CK_OBJECT_HANDLE destroyed);
// Whether the object has gone with another one. The answer is true only once, as the destruction of an object is.
bool object_take_gone_along(CK_OBJECT_HANDLE handle);
// Locked. A later search gives the private objects new handles.
void objects_forget_private(void);
void objects_forget(void);

#pragma GCC visibility pop

#endif
