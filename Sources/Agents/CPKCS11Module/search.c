// Finds objects. The daemon compares the template, and answers page by page.
#include "module.h"

// A tenant has fewer pages than this, so more of them mean that the daemon does not advance.
enum { MAXIMUM_PAGES = 100000 };

// Adds the page's handles to `found`, and replaces `cursor` with where the next page begins.
static CK_RV read_page(const buffer *reply, buffer *found, buffer *cursor) {
    reader fields = reading(reply);
    reader next = take_field(&fields);
    for (uint64_t left = take_number(&fields, 4); left > 0; left--) {
        CK_OBJECT_HANDLE object = 0;
        CK_RV result = object_store(&fields, &object);
        if (result != CKR_OK) return result;
        put_number(found, object, 8);
    }
    if (fields.failed) return CKR_DEVICE_ERROR;
    buffer_clear(cursor);
    put_bytes(cursor, next.bytes, next.size);
    return found->failed || cursor->failed ? CKR_HOST_MEMORY : CKR_OK;
}

static CK_RV search(buffer *found, const CK_ATTRIBUTE *attributes, CK_ULONG count) {
    buffer cursor = {0};
    CK_RV result = check_template(attributes, count);
    for (int page = 0; result == CKR_OK && (page == 0 || cursor.size > 0); page++) {
        buffer request = {0};
        buffer reply = {0};
        put_field(&request, cursor.bytes, cursor.size);
        put_template(&request, attributes, count);
        result = page < MAXIMUM_PAGES ? daemon_ask(REQUEST_FIND, &request, &reply) : CKR_DEVICE_ERROR;
        if (result == CKR_OK) result = read_page(&reply, found, &cursor);
        buffer_clear(&request);
        buffer_clear(&reply);
    }
    buffer_clear(&cursor);
    return result;
}

CK_RV C_FindObjectsInit(CK_SESSION_HANDLE handle, const CK_ATTRIBUTE *attributes, CK_ULONG count) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (entered->is_searching) return session_leave(entered, CKR_OPERATION_ACTIVE);
    result = search(&entered->found, attributes, count);
    entered->is_searching = result == CKR_OK;
    entered->found_offset = 0;
    if (result != CKR_OK) buffer_clear(&entered->found);
    return session_leave(entered, result);
}

CK_RV C_FindObjects(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE *objects, CK_ULONG capacity, CK_ULONG *count) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (!count || (!objects && capacity > 0)) return session_leave(entered, CKR_ARGUMENTS_BAD);
    if (!entered->is_searching) return session_leave(entered, CKR_OPERATION_NOT_INITIALIZED);
    for (*count = 0; *count < capacity && entered->found_offset < entered->found.size; (*count)++) {
        reader next = {.bytes = entered->found.bytes + entered->found_offset, .size = 8};
        objects[*count] = take_number(&next, 8);
        entered->found_offset += 8;
    }
    return session_leave(entered, CKR_OK);
}

CK_RV C_FindObjectsFinal(CK_SESSION_HANDLE handle) {
    session *entered;
    CK_RV result = session_enter(handle, &entered);
    if (result != CKR_OK) return result;
    if (!entered->is_searching) result = CKR_OPERATION_NOT_INITIALIZED;
    entered->is_searching = false;
    buffer_clear(&entered->found);
    return session_leave(entered, result);
}
