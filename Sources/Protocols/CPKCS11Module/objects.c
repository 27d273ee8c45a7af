// Keeps the objects that the daemon has described, and gives them handles. An object never changes.
#include "module.h"

enum { MAXIMUM_OBJECTS = 1 << 18, BUCKETS = 1024 };

typedef struct object {
    // The next object whose reference falls into the same bucket.
    struct object *next;
    CK_OBJECT_HANDLE handle;
    bool is_hidden;
    size_t block_size;
    // Both point into `bytes`.
    reader reference;
    reader attributes;
    CK_BYTE bytes[];
} object;

// All locked. Handles never repeat, so one from before a fork or a C_Finalize names no other key.
static object **objects;
static size_t object_count;
static size_t object_capacity;
static CK_OBJECT_HANDLE first_handle = 1;
static object *buckets[BUCKETS];

static bool begins_with(reader bytes, reader prefix) {
    return prefix.size > 0 && bytes.size >= prefix.size && memcmp(bytes.bytes, prefix.bytes, prefix.size) == 0;
}

static object **bucket_of(reader reference) {
    size_t hash = 0;
    for (size_t place = 0; place < reference.size; place++) hash = (hash * 31 + reference.bytes[place]) % BUCKETS;
    return &buckets[hash];
}

// The result is `failed` if the object lacks the attribute.
static reader attribute_of(const object *owner, CK_ULONG type) {
    reader rest = owner->attributes;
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
static const object *find(CK_OBJECT_HANDLE handle) {
    if (handle < first_handle || handle - first_handle >= object_count) return NULL;
    const object *found = objects[handle - first_handle];
    return found->is_hidden ? NULL : found;
}

// Locked.
static const object *find_visible(CK_OBJECT_HANDLE handle) {
    const object *found = find(handle);
    return found && is_private(found) && !login_is_active() ? NULL : found;
}

// Locked.
static object *add(reader reference, reader attributes, size_t block_size) {
    if (object_count == object_capacity) {
        size_t capacity = object_capacity == 0 ? 64 : 2 * object_capacity;
        object **larger = capacity <= MAXIMUM_OBJECTS ? realloc(objects, capacity * sizeof *objects) : NULL;
        if (!larger) return NULL;
        objects = larger;
        object_capacity = capacity;
    }
    object *added = malloc(sizeof *added + reference.size + attributes.size);
    if (!added) return NULL;
    object **bucket = bucket_of(reference);
    *added = (object){
        .next = *bucket,
        .handle = first_handle + object_count,
        .block_size = block_size,
        .reference = {.bytes = added->bytes, .size = reference.size},
        .attributes = {.bytes = added->bytes + reference.size, .size = attributes.size},
    };
    memcpy(added->bytes, reference.bytes, reference.size);
    memcpy(added->bytes + reference.size, attributes.bytes, attributes.size);
    *bucket = added;
    objects[object_count++] = added;
    return added;
}

CK_RV object_store(reader *source, CK_OBJECT_HANDLE *handle) {
    reader reference = take_field(source);
    size_t block_size = take_number(source, 4);
    reader attributes = take_field(source);
    if (source->failed || reference.size == 0) return CKR_DEVICE_ERROR;
    library_lock();
    CK_RV result = library_is_initialized() ? CKR_OK : CKR_CRYPTOKI_NOT_INITIALIZED;
    object *stored = *bucket_of(reference);
    while (stored && !(stored->reference.size == reference.size && begins_with(stored->reference, reference))) {
        stored = stored->next;
    }
    if (!stored && result == CKR_OK) stored = add(reference, attributes, block_size);
    if (stored) {
        // The destruction may have been cancelled, or the certificate stored again.
        stored->is_hidden = false;
        *handle = stored->handle;
    } else if (result == CKR_OK) {
        result = CKR_HOST_MEMORY;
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
    if (!login_is_active()) return CKR_USER_NOT_LOGGED_IN;
    if (!has_number(key, CKA_KEY_TYPE, key_type)) return CKR_KEY_TYPE_INCONSISTENT;
    return has_value(key, use, &yes, sizeof yes) ? CKR_OK : CKR_KEY_FUNCTION_NOT_PERMITTED;
}

CK_RV object_lend_key(CK_OBJECT_HANDLE handle, CK_ULONG use, operation *work) {
    library_lock();
    const object *key = find(handle);
    CK_RV result = check_key(key, use, work->method.key_type);
    if (result == CKR_OK) {
        put_bytes(&work->key, key->reference.bytes, key->reference.size);
        work->block_size = key->block_size;
    }
    library_unlock();
    return work->key.failed ? CKR_HOST_MEMORY : result;
}

void objects_hide(reader prefix) {
    library_lock();
    for (size_t place = 0; place < object_count; place++) {
        if (begins_with(objects[place]->reference, prefix)) objects[place]->is_hidden = true;
    }
    library_unlock();
}

void objects_forget(void) {
    library_lock();
    for (size_t place = 0; place < object_count; place++) free(objects[place]);
    free(objects);
    memset(buckets, 0, sizeof buckets);
    first_handle += object_count;
    objects = NULL;
    object_count = 0;
    object_capacity = 0;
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

CK_RV C_SetAttributeValue(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE target, const CK_ATTRIBUTE *attributes,
                          CK_ULONG count) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (!attributes && count > 0) return session_leave(entered, CKR_ARGUMENTS_BAD);
    library_lock();
    result = find_visible(target) ? CKR_ATTRIBUTE_READ_ONLY : CKR_OBJECT_HANDLE_INVALID;
    library_unlock();
    return session_leave(entered, result);
}
