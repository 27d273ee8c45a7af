// Keeps the objects that the daemon has described, and gives them handles. Each search renews their attributes.
#include "module.h"

enum { MAXIMUM_OBJECTS = 1 << 18, BUCKETS = 4096 };

// Programs destroy both keys of a pair one after the other, so it matters whether an object has gone with another.
typedef enum { PRESENT, GONE_ALONG, GONE } object_state;

typedef struct object {
    // The next objects whose reference, and whose handle, fall into the same bucket.
    struct object *next_by_reference;
    struct object *next_by_handle;
    CK_OBJECT_HANDLE handle;
    object_state state;
    size_t block_size;
    CK_BYTE *attributes;
    size_t attributes_size;
    // It points into `bytes`.
    reader reference;
    CK_BYTE bytes[];
} object;

// All locked. Handles never repeat, so one from before a logout, a fork or a C_Finalize names no other key.
static object *by_reference[BUCKETS];
static object *by_handle[BUCKETS];
static size_t object_count;
static CK_OBJECT_HANDLE last_handle;

static bool begins_with(reader bytes, reader prefix) {
    return prefix.size > 0 && bytes.size >= prefix.size && memcmp(bytes.bytes, prefix.bytes, prefix.size) == 0;
}

static object **bucket_of(reader reference) {
    size_t hash = 0;
    for (size_t place = 0; place < reference.size; place++) hash = (hash * 31 + reference.bytes[place]) % BUCKETS;
    return &by_reference[hash];
}

// The result is `failed` if the object lacks the attribute.
static reader attribute_of(const object *owner, CK_ULONG type) {
    reader rest = {.bytes = owner->attributes, .size = owner->attributes_size};
    for (uint64_t left = take_number(&rest, 4); left > 0 && !rest.failed; left--) {
        CK_ULONG found = take_number(&rest, 8);
        reader value = take_field(&rest);
        if (found == type) return value;
    }
    return (reader){.failed = true};
}

static bool has_value(const object *owner, CK_ULONG type, const void *wanted, size_t size) {
    reader value = attribute_of(owner, type);
    return value.size == size && memcmp(value.bytes, wanted, size) == 0;
}

static bool has_number(const object *owner, CK_ULONG type, CK_ULONG number) {
    return has_value(owner, type, &number, sizeof number);
}

static bool is_private(const object *candidate) { return has_number(candidate, CKA_CLASS, CKO_PRIVATE_KEY); }

// Locked.
static object *find_in_state(CK_OBJECT_HANDLE handle, object_state state) {
    object *found = by_handle[handle % BUCKETS];
    while (found && found->handle != handle) found = found->next_by_handle;
    return found && found->state == state ? found : NULL;
}

// Locked.
static const object *find(CK_OBJECT_HANDLE handle) { return find_in_state(handle, PRESENT); }

// Locked.
static const object *find_visible(CK_OBJECT_HANDLE handle) {
    const object *found = find(handle);
    return found && is_private(found) && !login_is_active() ? NULL : found;
}

// Locked. The object has no attributes yet.
static object *add(reader reference) {
    object *added = object_count < MAXIMUM_OBJECTS ? malloc(sizeof *added + reference.size) : NULL;
    if (!added) return NULL;
    last_handle++;
    object **bucket = bucket_of(reference);
    *added = (object){
        .next_by_reference = *bucket,
        .next_by_handle = by_handle[last_handle % BUCKETS],
        .handle = last_handle,
        .reference = {.bytes = added->bytes, .size = reference.size},
    };
    memcpy(added->bytes, reference.bytes, reference.size);
    *bucket = added;
    by_handle[last_handle % BUCKETS] = added;
    object_count++;
    return added;
}

CK_RV object_store(reader *source, CK_OBJECT_HANDLE *handle) {
    reader reference = take_field(source);
    size_t block_size = take_number(source, 4);
    reader attributes = take_field(source);
    if (source->failed || reference.size == 0) return CKR_DEVICE_ERROR;
    CK_BYTE *copy = malloc(attributes.size + 1);
    if (!copy) return CKR_HOST_MEMORY;
    memcpy(copy, attributes.bytes, attributes.size);
    library_lock();
    CK_RV result = library_is_initialized() ? CKR_OK : CKR_CRYPTOKI_NOT_INITIALIZED;
    object *stored = *bucket_of(reference);
    while (stored && !(stored->reference.size == reference.size && begins_with(stored->reference, reference))) {
        stored = stored->next_by_reference;
    }
    if (!stored && result == CKR_OK) stored = add(reference);
    if (stored) {
        // The destruction may have been cancelled, or the certificate stored again.
        stored->state = PRESENT;
        stored->block_size = block_size;
        free(stored->attributes);
        stored->attributes = copy;
        stored->attributes_size = attributes.size;
        *handle = stored->handle;
    } else {
        free(copy);
        if (result == CKR_OK) result = CKR_HOST_MEMORY;
    }
    library_unlock();
    return result;
}

CK_RV object_put_reference(CK_OBJECT_HANDLE handle, buffer *target) {
    library_lock();
    const object *found = find_visible(handle);
    if (found) put_field(target, found->reference.bytes, found->reference.size);
    library_unlock();
    return found ? CKR_OK : CKR_OBJECT_HANDLE_INVALID;
}

// Locked.
static CK_RV check_key(const object *key, CK_ULONG use, CK_ULONG key_type) {
    const CK_BBOOL yes = 1;
    if (!key || attribute_of(key, CKA_KEY_TYPE).failed) return CKR_KEY_HANDLE_INVALID;
    if (use != CKA_VERIFY && !login_is_active()) return CKR_USER_NOT_LOGGED_IN;
    if (!has_number(key, CKA_KEY_TYPE, key_type)) return CKR_KEY_TYPE_INCONSISTENT;
    return has_value(key, use, &yes, sizeof yes) ? CKR_OK : CKR_KEY_FUNCTION_NOT_PERMITTED;
}

CK_RV object_lend_key(CK_OBJECT_HANDLE handle, CK_ULONG use, operation *work) {
    library_lock();
    const object *key = find(handle);
    // A logout may be what has ended a handle, and the login is then the host's next step.
    bool lacks_login = use != CKA_VERIFY && !key && handle > 0 && handle <= last_handle && !login_is_active();
    CK_RV result = lacks_login ? CKR_USER_NOT_LOGGED_IN : check_key(key, use, work->method.key_type);
    if (result == CKR_OK) {
        put_bytes(&work->key, key->reference.bytes, key->reference.size);
        work->block_size = key->block_size;
    }
    library_unlock();
    return work->key.failed ? CKR_HOST_MEMORY : result;
}

void objects_hide(reader prefix, CK_OBJECT_HANDLE destroyed) {
    library_lock();
    for (size_t bucket = 0; bucket < BUCKETS; bucket++) {
        for (object *each = by_handle[bucket]; each; each = each->next_by_handle) {
            if (each->state != PRESENT || !begins_with(each->reference, prefix)) continue;
            each->state = destroyed == 0 || each->handle == destroyed ? GONE : GONE_ALONG;
        }
    }
    library_unlock();
}

bool object_take_gone_along(CK_OBJECT_HANDLE handle) {
    library_lock();
    object *found = find_in_state(handle, GONE_ALONG);
    if (found) found->state = GONE;
    library_unlock();
    return found != NULL;
}

// Locked.
static void forget(bool only_private) {
    for (size_t bucket = 0; bucket < BUCKETS; bucket++) {
        for (object **place = &by_reference[bucket]; *place;) {
            if (only_private && !is_private(*place)) {
                place = &(*place)->next_by_reference;
            } else {
                *place = (*place)->next_by_reference;
            }
        }
    }
    for (size_t bucket = 0; bucket < BUCKETS; bucket++) {
        for (object **place = &by_handle[bucket]; *place;) {
            object *each = *place;
            if (only_private && !is_private(each)) {
                place = &each->next_by_handle;
            } else {
                *place = each->next_by_handle;
                free(each->attributes);
                free(each);
                object_count--;
            }
        }
    }
}

void objects_forget_private(void) { forget(true); }

void objects_forget(void) {
    library_lock();
    forget(false);
    library_unlock();
}

static bool is_secret(const object *owner, CK_ULONG type) {
    if (!is_private(owner)) return false;
    if (!has_number(owner, CKA_KEY_TYPE, CKK_RSA)) return type == CKA_VALUE;
    return type == CKA_VALUE || (type >= CKA_PRIVATE_EXPONENT && type <= CKA_COEFFICIENT);
}

static CK_RV fill_in(const object *owner, CK_ATTRIBUTE *wanted) {
    reader value = attribute_of(owner, wanted->type);
    CK_ULONG capacity = wanted->length;
    wanted->length = CK_UNAVAILABLE_INFORMATION;
    if (value.failed) return is_secret(owner, wanted->type) ? CKR_ATTRIBUTE_SENSITIVE : CKR_ATTRIBUTE_TYPE_INVALID;
    if (wanted->value && capacity < value.size) return CKR_BUFFER_TOO_SMALL;
    if (wanted->value && value.size > 0) memcpy(wanted->value, value.bytes, value.size);
    wanted->length = value.size;
    return CKR_OK;
}

// An attribute that cannot be returned does not keep the others from being filled in.
CK_RV C_GetAttributeValue(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE target, CK_ATTRIBUTE *attributes, CK_ULONG count) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (!attributes && count > 0) return session_leave(entered, CKR_ARGUMENTS_BAD);
    library_lock();
    const object *found = find_visible(target);
    if (!found) result = CKR_OBJECT_HANDLE_INVALID;
    for (CK_ULONG place = 0; found && place < count; place++) {
        CK_RV own = fill_in(found, &attributes[place]);
        if (result == CKR_OK) result = own;
    }
    library_unlock();
    return session_leave(entered, result);
}

// The size is that of the attributes, since the key itself is not here.
CK_RV C_GetObjectSize(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE target, CK_ULONG *size) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (!size) return session_leave(entered, CKR_ARGUMENTS_BAD);
    library_lock();
    const object *found = find_visible(target);
    if (found) *size = found->attributes_size;
    library_unlock();
    return session_leave(entered, found ? CKR_OK : CKR_OBJECT_HANDLE_INVALID);
}
