// Exchanges messages with the daemon. Each request borrows a connection, so threads do not wait for each other.
#include "module.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

// In milliseconds. The tests of the library set less.
#ifndef PATIENCE
#define PATIENCE 30000
#endif

enum {
    PROTOCOL_VERSION = 1,
    PATIENCE_FOR_NEW_KEY = 3 * PATIENCE,
    LONGEST_PAUSE = 200,
    MAXIMUM_REPLY_BYTES = 8 << 20,
    MAXIMUM_IDLE_CONNECTIONS = 32,
};

struct connection {
    connection *next;
    int descriptor;
    bool is_idle;
};

// Locked. The list has the busy connections too, because a forked child must close them all.
static connection *connections;

static int64_t now(void) {
    struct timespec time = {0};
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

// Locked, so that no fork finds a descriptor that the list lacks.
static void discard(connection **place) {
    connection *link = *place;
    *place = link->next;
    close(link->descriptor);
    free(link);
}

// Locked. Connecting a Unix socket does not wait.
static CK_RV open_connection(connection **link) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    strcpy(address.sun_path, library_socket_path());
    // An empty path would name an abstract socket, which anybody can listen on.
    if (!address.sun_path[0]) return CKR_TOKEN_NOT_PRESENT;
    int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (descriptor < 0) return CKR_TOKEN_NOT_PRESENT;
    if (connect(descriptor, (const struct sockaddr *)&address, sizeof address) != 0) {
        bool is_daemon_busy = errno == EAGAIN;
        close(descriptor);
        return is_daemon_busy ? CKR_DEVICE_ERROR : CKR_TOKEN_NOT_PRESENT;
    }
    *link = malloc(sizeof **link);
    if (!*link) {
        close(descriptor);
        return CKR_HOST_MEMORY;
    }
    **link = (connection){.next = connections, .descriptor = descriptor};
    connections = *link;
    return CKR_OK;
}

// CKR_TOKEN_NOT_PRESENT means that no daemon can be reached, and CKR_DEVICE_ERROR that its queue is full.
static CK_RV borrow(connection **link, bool *was_idle) {
    library_lock();
    connection *idle = connections;
    while (idle && !idle->is_idle) idle = idle->next;
    CK_RV result = CKR_OK;
    if (!library_is_initialized()) {
        result = CKR_CRYPTOKI_NOT_INITIALIZED;
    } else if (idle) {
        idle->is_idle = false;
        *link = idle;
        *was_idle = true;
    } else {
        result = open_connection(link);
    }
    library_unlock();
    return result;
}

static void give_back(connection *link) {
    library_lock();
    int idle = 0;
    for (const connection *other = connections; other; other = other->next) idle += other->is_idle;
    bool is_kept = library_is_initialized() && idle < MAXIMUM_IDLE_CONNECTIONS;
    link->is_idle = is_kept;
    library_unlock();
    if (!is_kept) connection_close(link);
}

void connection_close(const connection *link) {
    library_lock();
    connection **place = &connections;
    while (*place && *place != link) place = &(*place)->next;
    if (*place) discard(place);
    library_unlock();
}

void connections_close(bool is_forked) {
    library_lock();
    for (connection **place = &connections; *place;) {
        if (is_forked || (*place)->is_idle) {
            discard(place);
        } else {
            place = &(*place)->next;
        }
    }
    library_unlock();
}

// Sends with POLLOUT and receives with POLLIN. False if the connection ends or the time is over.
static bool transfer(const connection *link, short direction, CK_BYTE *bytes, size_t count, int64_t deadline) {
    while (count > 0) {
        ssize_t done = direction == POLLOUT ? send(link->descriptor, bytes, count, MSG_NOSIGNAL)
                                            : recv(link->descriptor, bytes, count, 0);
        if (done > 0) {
            bytes += done;
            count -= (size_t)done;
            continue;
        }
        bool may_wait = done < 0 && (errno == EAGAIN || errno == EINTR);
        int64_t left = deadline - now();
        if (!may_wait || left <= 0) return false;
        struct pollfd watched = {.fd = link->descriptor, .events = direction};
        if (poll(&watched, 1, (int)left) < 0 && errno != EINTR) return false;
    }
    return true;
}

// False if no whole reply came. Otherwise `result` is the daemon's, and `reply` has what follows it.
static bool exchange(const connection *link, const buffer *frame, int64_t deadline, CK_RV *result, buffer *reply) {
    CK_BYTE head[8];
    if (!transfer(link, POLLOUT, frame->bytes, frame->size, deadline)) return false;
    if (!transfer(link, POLLIN, head, sizeof head, deadline)) return false;
    reader fields = {.bytes = head, .size = sizeof head};
    size_t length = take_number(&fields, 4);
    if (length < 4 || length > MAXIMUM_REPLY_BYTES) return false;
    buffer_clear(reply);
    CK_BYTE *room = buffer_extend(reply, length - 4);
    if (!room || !transfer(link, POLLIN, room, length - 4, deadline)) return false;
    *result = take_number(&fields, 4);
    return true;
}

// Every request may be sent twice: those that change something carry an idempotency key.
static CK_RV send_until_answered(connection **link, request_kind kind, const buffer *frame, buffer *reply) {
    int64_t deadline = now() + (kind == REQUEST_GENERATE_PAIR ? PATIENCE_FOR_NEW_KEY : PATIENCE);
    bool is_held = *link != NULL;
    for (int pause = 5; now() < deadline;) {
        bool was_idle = false;
        CK_RV result = is_held ? CKR_OK : borrow(link, &was_idle);
        if (result == CKR_CRYPTOKI_NOT_INITIALIZED || result == CKR_HOST_MEMORY) return result;
        // p11-kit loads the module into programs that have no use for it. They must not wait for a daemon.
        if (result == CKR_TOKEN_NOT_PRESENT && kind == REQUEST_DESCRIBE_TOKEN) return result;
        if (*link && exchange(*link, frame, deadline, &result, reply)) return result;
        if (*link) connection_close(*link);
        *link = NULL;
        if (is_held) break;
        // An idle connection may stem from an earlier daemon, so its end says nothing about the present one.
        if (was_idle) continue;
        poll(NULL, 0, pause);
        pause = 2 * pause < LONGEST_PAUSE ? 2 * pause : LONGEST_PAUSE;
    }
    return CKR_DEVICE_ERROR;
}

// Each request carries the PIN, so the login outlives both the connection and the daemon.
CK_RV daemon_ask_on(connection **held, request_kind kind, buffer *request, buffer *reply) {
    buffer pin = {0};
    buffer frame = {0};
    uint64_t login = login_put_pin(&pin);
    put_number(&frame, 2 + pin.size + request->size, 4);
    put_number(&frame, PROTOCOL_VERSION, 1);
    put_number(&frame, kind, 1);
    put_bytes(&frame, pin.bytes, pin.size);
    put_bytes(&frame, request->bytes, request->size);
    bool is_whole = !pin.failed && !request->failed && !frame.failed;
    buffer_clear(&pin);
    buffer_clear(request);
    CK_RV result = is_whole ? send_until_answered(held, kind, &frame, reply) : CKR_HOST_MEMORY;
    buffer_clear(&frame);
    if (result != CKR_PIN_INCORRECT || kind == REQUEST_LOG_IN) return result;
    // The daemon has been given another PIN since the login.
    login_reject(login);
    return CKR_USER_NOT_LOGGED_IN;
}

CK_RV daemon_ask(request_kind kind, buffer *request, buffer *reply) {
    connection *link = NULL;
    CK_RV result = daemon_ask_on(&link, kind, request, reply);
    if (link) give_back(link);
    return result;
}
