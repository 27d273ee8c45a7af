// The table through which hosts call the library, and the functions that it does not offer.
#include "module.h"

// All functions of version 2.40, in the order of the table.
// clang-format off
#define EACH_FUNCTION(BUILT, MISSING) \
    BUILT(C_Initialize) BUILT(C_Finalize) BUILT(C_GetInfo) BUILT(C_GetFunctionList) BUILT(C_GetSlotList) \
    BUILT(C_GetSlotInfo) BUILT(C_GetTokenInfo) BUILT(C_GetMechanismList) BUILT(C_GetMechanismInfo) \
    MISSING(C_InitToken) MISSING(C_InitPIN) MISSING(C_SetPIN) BUILT(C_OpenSession) BUILT(C_CloseSession) \
    BUILT(C_CloseAllSessions) BUILT(C_GetSessionInfo) MISSING(C_GetOperationState) MISSING(C_SetOperationState) \
    BUILT(C_Login) BUILT(C_Logout) BUILT(C_CreateObject) MISSING(C_CopyObject) BUILT(C_DestroyObject) \
    BUILT(C_GetObjectSize) BUILT(C_GetAttributeValue) BUILT(C_SetAttributeValue) BUILT(C_FindObjectsInit) \
    BUILT(C_FindObjects) BUILT(C_FindObjectsFinal) MISSING(C_EncryptInit) MISSING(C_Encrypt) \
    MISSING(C_EncryptUpdate) MISSING(C_EncryptFinal) BUILT(C_DecryptInit) BUILT(C_Decrypt) BUILT(C_DecryptUpdate) \
    BUILT(C_DecryptFinal) MISSING(C_DigestInit) MISSING(C_Digest) MISSING(C_DigestUpdate) MISSING(C_DigestKey) \
    MISSING(C_DigestFinal) BUILT(C_SignInit) BUILT(C_Sign) BUILT(C_SignUpdate) BUILT(C_SignFinal) \
    MISSING(C_SignRecoverInit) MISSING(C_SignRecover) BUILT(C_VerifyInit) BUILT(C_Verify) \
    BUILT(C_VerifyUpdate) BUILT(C_VerifyFinal) MISSING(C_VerifyRecoverInit) MISSING(C_VerifyRecover) \
    MISSING(C_DigestEncryptUpdate) MISSING(C_DecryptDigestUpdate) MISSING(C_SignEncryptUpdate) \
    MISSING(C_DecryptVerifyUpdate) MISSING(C_GenerateKey) BUILT(C_GenerateKeyPair) MISSING(C_WrapKey) \
    MISSING(C_UnwrapKey) MISSING(C_DeriveKey) BUILT(C_SeedRandom) BUILT(C_GenerateRandom) \
    BUILT(C_GetFunctionStatus) BUILT(C_CancelFunction) MISSING(C_WaitForSlotEvent)
// clang-format on

static CK_RV refuse(void) {
    CK_RV result = library_check_slot(ONLY_SLOT);
    return result == CKR_OK ? CKR_FUNCTION_NOT_SUPPORTED : result;
}

// The caller removes the arguments on every platform of this library, so these functions need not declare theirs.
#define REFUSE(name)  \
    CK_RV name(void); \
    CK_RV name(void) { return refuse(); }
#define SKIP(name)
EACH_FUNCTION(SKIP, REFUSE)

#define ENTRY(name) (void (*)(void)) name,
static const CK_FUNCTION_LIST table = {.version = {2, 40}, .functions = {EACH_FUNCTION(ENTRY, ENTRY)}};

CK_RV C_GetFunctionList(const CK_FUNCTION_LIST **list) {
    if (!list) return CKR_ARGUMENTS_BAD;
    *list = &table;
    return CKR_OK;
}
