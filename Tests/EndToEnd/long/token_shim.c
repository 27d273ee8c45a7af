// A PKCS #11 module in front of SoftHSM that behaves as other tokens do. SHIM_FOLDER names a folder in which a file of
// a behaviour's name turns that behaviour on. Each login appends one byte to the file `logins` there.
#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

static CK_FUNCTION_LIST real, shim;
static CK_BYTE chosen[16];
// How many bytes of `chosen` follow the output of the running encryption.
static CK_ULONG appended;

static const char *path(const char *name) {
    static char text[4096];
    snprintf(text, sizeof text, "%s/%s", getenv("SHIM_FOLDER"), name);
    return text;
}

static int is(const char *behaviour) { return access(path(behaviour), F_OK) == 0; }

static CK_RV token_info(CK_SLOT_ID slot, CK_TOKEN_INFO *info) {
    CK_RV result = real.C_GetTokenInfo(slot, info);
    if (is("no-flags")) info->flags &= ~CKF_USER_PIN_COUNT_LOW;
    if (is("locked")) info->flags |= CKF_USER_PIN_LOCKED;
    if (is("final-try")) info->flags |= CKF_USER_PIN_FINAL_TRY;
    return result;
}

static CK_RV login(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_BYTE *pin, CK_ULONG length) {
    FILE *logins = fopen(path("logins"), "a");
    if (!logins) return CKR_GENERAL_ERROR;
    fputc('.', logins);
    fclose(logins);
    if (is("locked")) return CKR_PIN_INCORRECT;
    if (is("tpm-lockout")) {
        fputs("ERROR:esys:Esys_Unseal() Esys Finish ErrorCode (0x00000921)\n", stderr);
        return CKR_PIN_INCORRECT;
    }
    CK_RV result = real.C_Login(session, user, pin, length);
    return result == CKR_PIN_INCORRECT && is("vague") ? CKR_GENERAL_ERROR : result;
}

static CK_RV begin_gcm(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key) {
    static const CK_BYTE zeros[12];
    CK_GCM_PARAMS given = *(CK_GCM_PARAMS *)mechanism->pParameter;
    if (getrandom(chosen, sizeof chosen, 0) != sizeof chosen) return CKR_GENERAL_ERROR;
    if (is("cloudhsm") || is("keeps-zeros")) {
        if (given.ulIvLen != 12 || memcmp(given.pIv, zeros, 12) != 0) return CKR_MECHANISM_PARAM_INVALID;
        if (is("cloudhsm")) memcpy(given.pIv, chosen, 12);
    } else if (is("luna") || is("luna-96")) {
        int is_short = given.ulIvBits == 96;
        if (given.ulIvLen != 0 || (is_short && !is("luna-96"))) return CKR_MECHANISM_PARAM_INVALID;
        appended = is_short ? 12 : 16;
        given.pIv = chosen;
        given.ulIvLen = appended;
        given.ulIvBits = 8 * appended;
    }
    CK_MECHANISM changed = {CKM_AES_GCM, &given, sizeof given};
    return real.C_EncryptInit(session, &changed, key);
}

// No product is known to do this. It is the fault that a node has to find before it depends on a token.
static CK_MECHANISM *with_fixed_iv(CK_MECHANISM *mechanism) {
    static CK_BYTE iv[16];
    static CK_MECHANISM fixed = {CKM_AES_CBC, iv, sizeof iv};
    return is("ignores-iv") && mechanism->mechanism == CKM_AES_CBC ? &fixed : mechanism;
}

static CK_RV decrypt_init(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key) {
    return real.C_DecryptInit(session, with_fixed_iv(mechanism), key);
}

static CK_RV encrypt_init(CK_SESSION_HANDLE session, CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key) {
    appended = 0;
    if (is("no-encrypt")) return CKR_FUNCTION_NOT_SUPPORTED;
    if (mechanism->mechanism == CKM_AES_GCM) return begin_gcm(session, mechanism, key);
    return real.C_EncryptInit(session, with_fixed_iv(mechanism), key);
}

static CK_RV encrypt_once(CK_SESSION_HANDLE session, CK_BYTE *in, CK_ULONG size, CK_BYTE *out, CK_ULONG *length) {
    CK_RV result = real.C_Encrypt(session, in, size, out, length);
    if (result != CKR_OK) return result;
    if (out) memcpy(out + *length, chosen, appended);
    *length += appended;
    return CKR_OK;
}

static CK_RV attribute(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE object, CK_ATTRIBUTE *wanted, CK_ULONG count) {
    CK_OBJECT_CLASS kind = 0;
    CK_ATTRIBUTE of_kind = {CKA_CLASS, &kind, sizeof kind};
    real.C_GetAttributeValue(session, object, &of_kind, 1);
    int is_number = wanted->type == CKA_MODULUS || wanted->type == CKA_PUBLIC_EXPONENT;
    int is_hidden = is("no-numbers") || (is("bare-private-key") && kind == CKO_PRIVATE_KEY);
    if (is_number && is_hidden) return CKR_ATTRIBUTE_TYPE_INVALID;
    return real.C_GetAttributeValue(session, object, wanted, count);
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **list) {
    void *library = dlopen("/usr/lib/softhsm/libsofthsm2.so", RTLD_NOW | RTLD_LOCAL);
    CK_C_GetFunctionList entry = library ? (CK_C_GetFunctionList)dlsym(library, "C_GetFunctionList") : NULL;
    if (!entry || entry(list) != CKR_OK) return CKR_GENERAL_ERROR;
    real = **list;
    shim = real;
    shim.C_GetTokenInfo = token_info;
    shim.C_Login = login;
    shim.C_EncryptInit = encrypt_init;
    shim.C_DecryptInit = decrypt_init;
    shim.C_Encrypt = encrypt_once;
    shim.C_GetAttributeValue = attribute;
    *list = &shim;
    return CKR_OK;
}
