// Describes the library, its one slot, and the token that the daemon stands for.
#include "module.h"

static const CK_VERSION release = {0, 4};

// Locked.
static struct {
    bool is_known;
    uint64_t revision;
    CK_BYTE label[32];
    CK_BYTE serial_number[16];
} token;

static void fill(CK_BYTE *target, size_t size, const void *text, size_t length) {
    memset(target, ' ', size);
    if (length > 0) memcpy(target, text, length < size ? length : size);
}

#define FILL(target, text) fill(target, sizeof(target), text, strlen(text))

static CK_RV ask_for_token(void) {
    buffer request = {0};
    buffer reply = {0};
    CK_RV result = daemon_ask(REQUEST_DESCRIBE_TOKEN, &request, &reply);
    reader fields = reading(&reply);
    reader label = take_field(&fields);
    reader serial_number = take_field(&fields);
    if (result == CKR_OK && fields.failed) result = CKR_DEVICE_ERROR;
    // The reply of release 0.3 ends here, which reads as zero.
    uint64_t revision = take_number(&fields, 4);
    if (result == CKR_OK) {
        library_lock();
        fill(token.label, sizeof token.label, label.bytes, label.size);
        fill(token.serial_number, sizeof token.serial_number, serial_number.bytes, serial_number.size);
        token.is_known = true;
        token.revision = revision;
        library_unlock();
    }
    buffer_clear(&reply);
    return result;
}

CK_RV token_check_present(void) {
    library_lock();
    bool is_known = token.is_known;
    library_unlock();
    return is_known ? CKR_OK : ask_for_token();
}

static uint64_t known_revision(void) {
    library_lock();
    uint64_t revision = token.revision;
    library_unlock();
    return revision;
}

// An older daemon is asked again, because a host outlives its upgrade.
bool token_has_revision_1(void) {
    if (known_revision() == 0) ask_for_token();
    return known_revision() >= 1;
}

void token_forget(void) {
    library_lock();
    token.is_known = false;
    token.revision = 0;
    library_unlock();
}

CK_RV C_GetInfo(CK_INFO *info) {
    CK_RV result = library_check_slot(ONLY_SLOT);
    if (result != CKR_OK) return result;
    if (!info) return CKR_ARGUMENTS_BAD;
    *info = (CK_INFO){.cryptoki_version = {2, 40}, .library_version = release};
    FILL(info->manufacturer, "Claviger");
    FILL(info->description, "Claviger PKCS #11 module");
    return CKR_OK;
}

CK_RV C_GetSlotList(CK_BBOOL only_with_token, CK_SLOT_ID *slots, CK_ULONG *count) {
    CK_RV result = library_check_slot(ONLY_SLOT);
    if (result != CKR_OK) return result;
    if (!count) return CKR_ARGUMENTS_BAD;
    CK_ULONG capacity = *count;
    *count = !only_with_token || token_check_present() == CKR_OK ? 1 : 0;
    if (!slots || *count == 0) return CKR_OK;
    if (capacity < *count) return CKR_BUFFER_TOO_SMALL;
    slots[0] = ONLY_SLOT;
    return CKR_OK;
}

CK_RV C_GetSlotInfo(CK_SLOT_ID slot, CK_SLOT_INFO *info) {
    CK_RV result = library_check_slot(slot);
    if (result != CKR_OK) return result;
    if (!info) return CKR_ARGUMENTS_BAD;
    *info = (CK_SLOT_INFO){.flags = CKF_REMOVABLE_DEVICE, .hardware_version = release, .firmware_version = release};
    if (token_check_present() == CKR_OK) info->flags |= CKF_TOKEN_PRESENT;
    // The library prints nothing, so this is where people see which socket it tries.
    const char *path = library_socket_path();
    FILL(info->description, *path ? path : "CLAVIGER_PKCS11_SOCKET is too long");
    FILL(info->manufacturer, "Claviger");
    return CKR_OK;
}

CK_RV C_GetTokenInfo(CK_SLOT_ID slot, CK_TOKEN_INFO *info) {
    CK_RV result = library_check_slot(slot);
    if (result == CKR_OK) result = info ? token_check_present() : CKR_ARGUMENTS_BAD;
    if (result != CKR_OK) return result;
    *info = (CK_TOKEN_INFO){
        .flags = CKF_RNG | CKF_LOGIN_REQUIRED | CKF_USER_PIN_INITIALIZED | CKF_TOKEN_INITIALIZED,
        .maximum_sessions = MAXIMUM_SESSIONS,
        .maximum_writing_sessions = MAXIMUM_SESSIONS,
        .longest_pin = LONGEST_PIN,
        .shortest_pin = SHORTEST_PIN,
        .total_public_memory = CK_UNAVAILABLE_INFORMATION,
        .free_public_memory = CK_UNAVAILABLE_INFORMATION,
        .total_private_memory = CK_UNAVAILABLE_INFORMATION,
        .free_private_memory = CK_UNAVAILABLE_INFORMATION,
        .hardware_version = release,
        .firmware_version = release,
    };
    sessions_count(&info->sessions, &info->writing_sessions);
    FILL(info->manufacturer, "Claviger");
    FILL(info->model, "Claviger");
    FILL(info->time, "");
    library_lock();
    memcpy(info->label, token.label, sizeof token.label);
    memcpy(info->serial_number, token.serial_number, sizeof token.serial_number);
    library_unlock();
    return CKR_OK;
}
