// Creates, changes and destroys objects. The daemon decides what a template means.
#include "module.h"

#include <errno.h>
#include <sys/random.h>

enum { IDEMPOTENCY_KEY_BYTES = 16 };

// The template has been checked.
static bool asks_for_token_object(const CK_ATTRIBUTE *attributes, CK_ULONG count) {
    for (CK_ULONG place = 0; place < count; place++) {
        const CK_ATTRIBUTE *attribute = &attributes[place];
        if (attribute->type == CKA_TOKEN && attribute->length == 1) return *(const CK_BBOOL *)attribute->value != 0;
    }
    return false;
}

// Begins the request with a random key, by which a change happens once however often it is sent.
static CK_RV begin_change(const session *entered, bool changes_token, buffer *request) {
    // The standard lets a read-only session make session objects. Those are refused because the token has none.
    if (!entered->may_write) return changes_token ? CKR_SESSION_READ_ONLY : CKR_TEMPLATE_INCONSISTENT;
    CK_BYTE *key = buffer_extend(request, IDEMPOTENCY_KEY_BYTES);
    if (!key) return CKR_HOST_MEMORY;
    while (getrandom(key, IDEMPOTENCY_KEY_BYTES, 0) != IDEMPOTENCY_KEY_BYTES) {
        if (errno != EINTR) return CKR_GENERAL_ERROR;
    }
    return CKR_OK;
}

static CK_RV end_change(session *entered, buffer *request, buffer *reply, CK_RV result) {
    buffer_clear(request);
    buffer_clear(reply);
    return session_leave(entered, result);
}

CK_RV C_GenerateKeyPair(CK_SESSION_HANDLE handle, const CK_MECHANISM *mechanism, const CK_ATTRIBUTE *public_attributes,
                        CK_ULONG public_count, const CK_ATTRIBUTE *private_attributes, CK_ULONG private_count,
                        CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    buffer request = {0};
    buffer reply = {0};
    method generation = {0};
    result = public_key && private_key ? method_read(mechanism, CKF_GENERATE_KEY_PAIR, &generation) : CKR_ARGUMENTS_BAD;
    if (result == CKR_OK) result = check_template(public_attributes, public_count);
    if (result == CKR_OK) result = check_template(private_attributes, private_count);
    if (result != CKR_OK) return session_leave(entered, result);
    bool changes_token = asks_for_token_object(public_attributes, public_count) ||
                         asks_for_token_object(private_attributes, private_count);
    result = begin_change(entered, changes_token, &request);
    put_number(&request, generation.type, 8);
    put_template(&request, public_attributes, public_count);
    put_template(&request, private_attributes, private_count);
    if (result == CKR_OK) result = daemon_ask(REQUEST_GENERATE_PAIR, &request, &reply);
    reader fields = reading(&reply);
    if (result == CKR_OK) result = object_store(&fields, public_key);
    if (result == CKR_OK) result = object_store(&fields, private_key);
    return end_change(entered, &request, &reply, result);
}

// Both replies below begin with the prefix of the references that are no longer valid.
static CK_RV hide_replaced(reader *fields, CK_OBJECT_HANDLE destroyed) {
    reader prefix = take_field(fields);
    objects_hide(prefix, destroyed);
    return prefix.failed ? CKR_DEVICE_ERROR : CKR_OK;
}

CK_RV C_CreateObject(CK_SESSION_HANDLE handle, const CK_ATTRIBUTE *attributes, CK_ULONG count,
                     CK_OBJECT_HANDLE *object) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    buffer request = {0};
    buffer reply = {0};
    result = object ? check_template(attributes, count) : CKR_ARGUMENTS_BAD;
    if (result != CKR_OK) return session_leave(entered, result);
    result = begin_change(entered, asks_for_token_object(attributes, count), &request);
    put_template(&request, attributes, count);
    if (result == CKR_OK) result = daemon_ask(REQUEST_CREATE, &request, &reply);
    reader fields = reading(&reply);
    if (result == CKR_OK) result = hide_replaced(&fields, 0);
    if (result == CKR_OK) result = object_store(&fields, object);
    return end_change(entered, &request, &reply, result);
}

CK_RV C_DestroyObject(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE object) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    buffer request = {0};
    buffer reply = {0};
    if (entered->may_write && object_take_gone_along(object)) return session_leave(entered, CKR_OK);
    result = begin_change(entered, true, &request);
    if (result == CKR_OK) result = object_put_reference(object, &request);
    if (result == CKR_OK) result = daemon_ask(REQUEST_DESTROY, &request, &reply);
    reader fields = reading(&reply);
    if (result == CKR_OK) result = hide_replaced(&fields, object);
    return end_change(entered, &request, &reply, result);
}

// The reply has all objects that have changed, because those of a pair share attributes.
CK_RV C_SetAttributeValue(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE target, const CK_ATTRIBUTE *attributes,
                          CK_ULONG count) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    buffer request = {0};
    buffer reply = {0};
    result = check_template(attributes, count);
    if (result == CKR_OK) result = begin_change(entered, true, &request);
    if (result == CKR_OK) result = object_put_reference(target, &request);
    if (result == CKR_OK && !token_has_revision_1()) result = CKR_ATTRIBUTE_READ_ONLY;
    if (result == CKR_OK) {
        put_template(&request, attributes, count);
        result = daemon_ask(REQUEST_SET_ATTRIBUTES, &request, &reply);
    }
    reader fields = reading(&reply);
    for (uint64_t left = take_number(&fields, 4); result == CKR_OK && left > 0; left--) {
        CK_OBJECT_HANDLE changed = 0;
        result = object_store(&fields, &changed);
    }
    if (result == CKR_OK && fields.failed) result = CKR_DEVICE_ERROR;
    return end_change(entered, &request, &reply, result);
}
