// Lists the mechanisms, and checks their parameters.
#include "module.h"

typedef enum { NO_PARAMETERS, PSS_PARAMETERS, OAEP_PARAMETERS, EDDSA_PARAMETERS } parameter_kind;

typedef struct {
    CK_ULONG type;
    CK_ULONG key_type;
    CK_ULONG use;
    parameter_kind parameters;
    // The hash that the daemon applies to the input, or zero.
    CK_ULONG hash;
} mechanism_row;

static const mechanism_row rows[] = {
    {CKM_RSA_PKCS_KEY_PAIR_GEN, CKK_RSA, CKF_GENERATE_KEY_PAIR, NO_PARAMETERS, 0},
    {CKM_RSA_PKCS, CKK_RSA, CKF_SIGN, NO_PARAMETERS, 0},
    {CKM_RSA_PKCS_OAEP, CKK_RSA, CKF_DECRYPT, OAEP_PARAMETERS, 0},
    {CKM_RSA_PKCS_PSS, CKK_RSA, CKF_SIGN, PSS_PARAMETERS, 0},
    {CKM_SHA256_RSA_PKCS, CKK_RSA, CKF_SIGN, NO_PARAMETERS, CKM_SHA256},
    {CKM_SHA384_RSA_PKCS, CKK_RSA, CKF_SIGN, NO_PARAMETERS, CKM_SHA384},
    {CKM_SHA512_RSA_PKCS, CKK_RSA, CKF_SIGN, NO_PARAMETERS, CKM_SHA512},
    {CKM_SHA256_RSA_PKCS_PSS, CKK_RSA, CKF_SIGN, PSS_PARAMETERS, CKM_SHA256},
    {CKM_SHA384_RSA_PKCS_PSS, CKK_RSA, CKF_SIGN, PSS_PARAMETERS, CKM_SHA384},
    {CKM_SHA512_RSA_PKCS_PSS, CKK_RSA, CKF_SIGN, PSS_PARAMETERS, CKM_SHA512},
    {CKM_EC_KEY_PAIR_GEN, CKK_EC, CKF_GENERATE_KEY_PAIR, NO_PARAMETERS, 0},
    {CKM_ECDSA, CKK_EC, CKF_SIGN, NO_PARAMETERS, 0},
    {CKM_EC_EDWARDS_KEY_PAIR_GEN, CKK_EC_EDWARDS, CKF_GENERATE_KEY_PAIR, NO_PARAMETERS, 0},
    {CKM_EDDSA, CKK_EC_EDWARDS, CKF_SIGN, EDDSA_PARAMETERS, 0},
};

enum { ROW_COUNT = sizeof rows / sizeof rows[0] };

static const mechanism_row *find_row(CK_ULONG type) {
    for (size_t place = 0; place < ROW_COUNT; place++) {
        if (rows[place].type == type) return &rows[place];
    }
    return NULL;
}

// Whatever signs also verifies.
static CK_ULONG uses_of(const mechanism_row *row) { return row->use == CKF_SIGN ? CKF_SIGN | CKF_VERIFY : row->use; }

// The length of the digest if the hash is of SHA-2 and the mask function uses the same one, and otherwise zero.
static CK_ULONG digest_size(CK_ULONG hash, CK_ULONG mask_function) {
    if (hash == CKM_SHA256 && mask_function == CKG_MGF1_SHA256) return 32;
    if (hash == CKM_SHA384 && mask_function == CKG_MGF1_SHA384) return 48;
    if (hash == CKM_SHA512 && mask_function == CKG_MGF1_SHA512) return 64;
    return 0;
}

// The host's bytes need not be aligned, so they are copied.
static bool copy_parameters(const CK_MECHANISM *mechanism, void *target, size_t size) {
    if (!mechanism->parameters || mechanism->length != size) return false;
    memcpy(target, mechanism->parameters, size);
    return true;
}

static bool read_pss(const CK_MECHANISM *mechanism, CK_ULONG *hash) {
    CK_RSA_PKCS_PSS_PARAMS given;
    if (!copy_parameters(mechanism, &given, sizeof given)) return false;
    bool fits_mechanism = *hash == 0 || *hash == given.hash;
    *hash = given.hash;
    return fits_mechanism && given.salt_length > 0 && given.salt_length == digest_size(given.hash, given.mask_function);
}

static bool read_oaep(const CK_MECHANISM *mechanism, CK_ULONG *hash) {
    CK_RSA_PKCS_OAEP_PARAMS given;
    if (!copy_parameters(mechanism, &given, sizeof given)) return false;
    *hash = given.hash;
    // The standard has no source 0, but pkcs11-tool sends it.
    bool has_no_label = given.label_source <= CKZ_DATA_SPECIFIED && given.label_length == 0;
    return has_no_label && digest_size(given.hash, given.mask_function) > 0;
}

static bool is_pure_eddsa(const CK_MECHANISM *mechanism) {
    CK_EDDSA_PARAMS given;
    if (mechanism->length == 0) return true;
    return copy_parameters(mechanism, &given, sizeof given) && !given.is_prehashed && given.context_length == 0;
}

CK_RV method_read(const CK_MECHANISM *mechanism, CK_ULONG use, method *result) {
    if (!mechanism) return CKR_ARGUMENTS_BAD;
    const mechanism_row *row = find_row(mechanism->type);
    if (!row || !(uses_of(row) & use)) return CKR_MECHANISM_INVALID;
    *result = (method){.type = row->type, .key_type = row->key_type, .hash = row->hash, .hashes_input = row->hash != 0};
    bool is_valid = false;
    switch (row->parameters) {
    case NO_PARAMETERS: is_valid = mechanism->length == 0; break;
    case PSS_PARAMETERS: is_valid = read_pss(mechanism, &result->hash); break;
    case OAEP_PARAMETERS: is_valid = read_oaep(mechanism, &result->hash); break;
    case EDDSA_PARAMETERS: is_valid = is_pure_eddsa(mechanism); break;
    }
    return is_valid ? CKR_OK : CKR_MECHANISM_PARAM_INVALID;
}

CK_RV C_GetMechanismList(CK_SLOT_ID slot, CK_ULONG *types, CK_ULONG *count) {
    CK_RV result = library_check_slot(slot);
    if (result == CKR_OK) result = count ? token_check_present() : CKR_ARGUMENTS_BAD;
    if (result != CKR_OK) return result;
    CK_ULONG capacity = *count;
    *count = ROW_COUNT;
    if (!types) return CKR_OK;
    if (capacity < ROW_COUNT) return CKR_BUFFER_TOO_SMALL;
    for (size_t place = 0; place < ROW_COUNT; place++) types[place] = rows[place].type;
    return CKR_OK;
}

CK_RV C_GetMechanismInfo(CK_SLOT_ID slot, CK_ULONG type, CK_MECHANISM_INFO *info) {
    CK_RV result = library_check_slot(slot);
    if (result == CKR_OK) result = info ? token_check_present() : CKR_ARGUMENTS_BAD;
    if (result != CKR_OK) return result;
    const mechanism_row *row = find_row(type);
    if (!row) return CKR_MECHANISM_INVALID;
    // CKF_HW says that the work happens outside the library. Some programs ignore mechanisms without it.
    CK_ULONG flags = CKF_HW | (token_has_revision_1() ? uses_of(row) : row->use);
    CK_ULONG curve_flags = flags | CKF_EC_F_P | CKF_EC_NAMEDCURVE | CKF_EC_UNCOMPRESS;
    switch (row->key_type) {
    case CKK_RSA: *info = (CK_MECHANISM_INFO){.smallest_key = 2048, .largest_key = 4096, .flags = flags}; break;
    case CKK_EC: *info = (CK_MECHANISM_INFO){.smallest_key = 256, .largest_key = 521, .flags = curve_flags}; break;
    default: *info = (CK_MECHANISM_INFO){.smallest_key = 255, .largest_key = 255, .flags = flags}; break;
    }
    return CKR_OK;
}
