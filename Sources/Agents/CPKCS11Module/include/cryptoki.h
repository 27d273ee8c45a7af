// The part of PKCS #11 2.40 that this module uses, with EdDSA of 3.0. Names, numbers and layouts are the standard's.
#ifndef CLAVIGER_CRYPTOKI_H
#define CLAVIGER_CRYPTOKI_H

typedef unsigned char CK_BYTE;
typedef unsigned char CK_BBOOL;
typedef unsigned long CK_ULONG;
typedef CK_ULONG CK_RV;
typedef CK_ULONG CK_SLOT_ID;
typedef CK_ULONG CK_SESSION_HANDLE;
typedef CK_ULONG CK_OBJECT_HANDLE;

#define CK_UNAVAILABLE_INFORMATION (~0UL)

// Results.
enum {
    CKR_OK = 0x0,
    CKR_HOST_MEMORY = 0x2,
    CKR_SLOT_ID_INVALID = 0x3,
    CKR_GENERAL_ERROR = 0x5,
    CKR_ARGUMENTS_BAD = 0x7,
    CKR_CANT_LOCK = 0xA,
    CKR_ATTRIBUTE_READ_ONLY = 0x10,
    CKR_ATTRIBUTE_SENSITIVE = 0x11,
    CKR_ATTRIBUTE_TYPE_INVALID = 0x12,
    CKR_ATTRIBUTE_VALUE_INVALID = 0x13,
    CKR_DATA_LEN_RANGE = 0x21,
    CKR_DEVICE_ERROR = 0x30,
    CKR_ENCRYPTED_DATA_LEN_RANGE = 0x41,
    CKR_FUNCTION_NOT_PARALLEL = 0x51,
    CKR_FUNCTION_NOT_SUPPORTED = 0x54,
    CKR_KEY_HANDLE_INVALID = 0x60,
    CKR_KEY_TYPE_INCONSISTENT = 0x63,
    CKR_KEY_FUNCTION_NOT_PERMITTED = 0x68,
    CKR_MECHANISM_INVALID = 0x70,
    CKR_MECHANISM_PARAM_INVALID = 0x71,
    CKR_OBJECT_HANDLE_INVALID = 0x82,
    CKR_OPERATION_ACTIVE = 0x90,
    CKR_OPERATION_NOT_INITIALIZED = 0x91,
    CKR_PIN_INCORRECT = 0xA0,
    CKR_SESSION_CLOSED = 0xB0,
    CKR_SESSION_COUNT = 0xB1,
    CKR_SESSION_HANDLE_INVALID = 0xB3,
    CKR_SESSION_PARALLEL_NOT_SUPPORTED = 0xB4,
    CKR_SESSION_READ_ONLY = 0xB5,
    CKR_SESSION_READ_ONLY_EXISTS = 0xB7,
    CKR_SIGNATURE_LEN_RANGE = 0xC1,
    CKR_TEMPLATE_INCONSISTENT = 0xD1,
    CKR_TOKEN_NOT_PRESENT = 0xE0,
    CKR_USER_ALREADY_LOGGED_IN = 0x100,
    CKR_USER_NOT_LOGGED_IN = 0x101,
    CKR_USER_TYPE_INVALID = 0x103,
    CKR_USER_ANOTHER_ALREADY_LOGGED_IN = 0x104,
    CKR_RANDOM_SEED_NOT_SUPPORTED = 0x120,
    CKR_BUFFER_TOO_SMALL = 0x150,
    CKR_CRYPTOKI_NOT_INITIALIZED = 0x190,
    CKR_CRYPTOKI_ALREADY_INITIALIZED = 0x191,
};

// Flags of C_Initialize, of a slot, of a token, of a session and of a mechanism.
enum { CKF_OS_LOCKING_OK = 0x2 };
enum { CKF_TOKEN_PRESENT = 0x1, CKF_REMOVABLE_DEVICE = 0x2 };
enum { CKF_RNG = 0x1, CKF_LOGIN_REQUIRED = 0x4, CKF_USER_PIN_INITIALIZED = 0x8, CKF_TOKEN_INITIALIZED = 0x400 };
enum { CKF_RW_SESSION = 0x2, CKF_SERIAL_SESSION = 0x4 };
enum {
    CKF_HW = 0x1,
    CKF_DECRYPT = 0x200,
    CKF_SIGN = 0x800,
    CKF_VERIFY = 0x2000,
    CKF_GENERATE_KEY_PAIR = 0x10000,
    CKF_EC_F_P = 0x100000,
    CKF_EC_NAMEDCURVE = 0x800000,
    CKF_EC_UNCOMPRESS = 0x1000000,
};

// Users, the states of a session, classes of objects and types of keys.
enum { CKU_SO = 0, CKU_USER = 1, CKU_CONTEXT_SPECIFIC = 2 };
enum { CKS_RO_PUBLIC_SESSION, CKS_RO_USER_FUNCTIONS, CKS_RW_PUBLIC_SESSION, CKS_RW_USER_FUNCTIONS };
enum { CKO_CERTIFICATE = 1, CKO_PUBLIC_KEY = 2, CKO_PRIVATE_KEY = 3 };
enum { CKK_RSA = 0x0, CKK_EC = 0x3, CKK_EC_EDWARDS = 0x40 };

// Attributes. The six secret numbers of an RSA key run from the private exponent to the coefficient.
enum {
    CKA_CLASS = 0x0,
    CKA_TOKEN = 0x1,
    CKA_LABEL = 0x3,
    CKA_VALUE = 0x11,
    CKA_KEY_TYPE = 0x100,
    CKA_DECRYPT = 0x105,
    CKA_SIGN = 0x108,
    CKA_VERIFY = 0x10A,
    CKA_PRIVATE_EXPONENT = 0x123,
    CKA_COEFFICIENT = 0x128,
};

// Mechanisms, and what their parameters name.
enum {
    CKM_RSA_PKCS_KEY_PAIR_GEN = 0x0,
    CKM_RSA_PKCS = 0x1,
    CKM_RSA_PKCS_OAEP = 0x9,
    CKM_RSA_PKCS_PSS = 0xD,
    CKM_SHA256_RSA_PKCS = 0x40,
    CKM_SHA384_RSA_PKCS = 0x41,
    CKM_SHA512_RSA_PKCS = 0x42,
    CKM_SHA256_RSA_PKCS_PSS = 0x43,
    CKM_SHA384_RSA_PKCS_PSS = 0x44,
    CKM_SHA512_RSA_PKCS_PSS = 0x45,
    CKM_SHA256 = 0x250,
    CKM_SHA384 = 0x260,
    CKM_SHA512 = 0x270,
    CKM_EC_KEY_PAIR_GEN = 0x1040,
    CKM_ECDSA = 0x1041,
    CKM_EC_EDWARDS_KEY_PAIR_GEN = 0x1055,
    CKM_EDDSA = 0x1057,
};
enum { CKG_MGF1_SHA256 = 2, CKG_MGF1_SHA384 = 3, CKG_MGF1_SHA512 = 4 };
enum { CKZ_DATA_SPECIFIED = 1 };

typedef struct {
    CK_BYTE major;
    CK_BYTE minor;
} CK_VERSION;

// Texts in these structures are filled with blanks, and have no terminating zero.
typedef struct {
    CK_VERSION cryptoki_version;
    CK_BYTE manufacturer[32];
    CK_ULONG flags;
    CK_BYTE description[32];
    CK_VERSION library_version;
} CK_INFO;

typedef struct {
    CK_BYTE description[64];
    CK_BYTE manufacturer[32];
    CK_ULONG flags;
    CK_VERSION hardware_version;
    CK_VERSION firmware_version;
} CK_SLOT_INFO;

typedef struct {
    CK_BYTE label[32];
    CK_BYTE manufacturer[32];
    CK_BYTE model[16];
    CK_BYTE serial_number[16];
    CK_ULONG flags;
    CK_ULONG maximum_sessions;
    CK_ULONG sessions;
    CK_ULONG maximum_writing_sessions;
    CK_ULONG writing_sessions;
    CK_ULONG longest_pin;
    CK_ULONG shortest_pin;
    CK_ULONG total_public_memory;
    CK_ULONG free_public_memory;
    CK_ULONG total_private_memory;
    CK_ULONG free_private_memory;
    CK_VERSION hardware_version;
    CK_VERSION firmware_version;
    CK_BYTE time[16];
} CK_TOKEN_INFO;

typedef struct {
    CK_SLOT_ID slot;
    CK_ULONG state;
    CK_ULONG flags;
    CK_ULONG device_error;
} CK_SESSION_INFO;

typedef struct {
    CK_ULONG smallest_key;
    CK_ULONG largest_key;
    CK_ULONG flags;
} CK_MECHANISM_INFO;

typedef struct {
    CK_ULONG type;
    void *value;
    CK_ULONG length;
} CK_ATTRIBUTE;

typedef struct {
    CK_ULONG type;
    void *parameters;
    CK_ULONG length;
} CK_MECHANISM;

typedef struct {
    CK_ULONG hash;
    CK_ULONG mask_function;
    CK_ULONG salt_length;
} CK_RSA_PKCS_PSS_PARAMS;

typedef struct {
    CK_ULONG hash;
    CK_ULONG mask_function;
    CK_ULONG label_source;
    void *label;
    CK_ULONG label_length;
} CK_RSA_PKCS_OAEP_PARAMS;

typedef struct {
    CK_BBOOL is_prehashed;
    CK_ULONG context_length;
    CK_BYTE *context;
} CK_EDDSA_PARAMS;

// The host's four functions create, destroy, lock and unlock a mutex. This module calls none of them.
typedef struct {
    void (*mutex_functions[4])(void);
    CK_ULONG flags;
    void *reserved;
} CK_C_INITIALIZE_ARGS;

// The functions stand in the order of functions.c.
typedef struct {
    CK_VERSION version;
    void (*functions[68])(void);
} CK_FUNCTION_LIST;

CK_RV C_Initialize(const CK_C_INITIALIZE_ARGS *arguments);
CK_RV C_Finalize(const void *reserved);
CK_RV C_GetInfo(CK_INFO *info);
CK_RV C_GetFunctionList(const CK_FUNCTION_LIST **list);

CK_RV C_GetSlotList(CK_BBOOL only_with_token, CK_SLOT_ID *slots, CK_ULONG *count);
CK_RV C_GetSlotInfo(CK_SLOT_ID slot, CK_SLOT_INFO *info);
CK_RV C_GetTokenInfo(CK_SLOT_ID slot, CK_TOKEN_INFO *info);
CK_RV C_GetMechanismList(CK_SLOT_ID slot, CK_ULONG *types, CK_ULONG *count);
CK_RV C_GetMechanismInfo(CK_SLOT_ID slot, CK_ULONG type, CK_MECHANISM_INFO *info);

CK_RV C_OpenSession(CK_SLOT_ID slot, CK_ULONG flags, void *application, void (*notify)(void),
                    CK_SESSION_HANDLE *handle);
CK_RV C_CloseSession(CK_SESSION_HANDLE handle);
CK_RV C_CloseAllSessions(CK_SLOT_ID slot);
CK_RV C_GetSessionInfo(CK_SESSION_HANDLE handle, CK_SESSION_INFO *info);
CK_RV C_GetFunctionStatus(CK_SESSION_HANDLE handle);
CK_RV C_CancelFunction(CK_SESSION_HANDLE handle);
CK_RV C_Login(CK_SESSION_HANDLE handle, CK_ULONG user, const CK_BYTE *pin, CK_ULONG length);
CK_RV C_Logout(CK_SESSION_HANDLE handle);

CK_RV C_CreateObject(CK_SESSION_HANDLE handle, const CK_ATTRIBUTE *attributes, CK_ULONG count,
                     CK_OBJECT_HANDLE *object);
CK_RV C_DestroyObject(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE object);
CK_RV C_GetObjectSize(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE target, CK_ULONG *size);
CK_RV C_GetAttributeValue(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE target, CK_ATTRIBUTE *attributes, CK_ULONG count);
CK_RV C_SetAttributeValue(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE target, const CK_ATTRIBUTE *attributes,
                          CK_ULONG count);
CK_RV C_FindObjectsInit(CK_SESSION_HANDLE handle, const CK_ATTRIBUTE *attributes, CK_ULONG count);
CK_RV C_FindObjects(CK_SESSION_HANDLE handle, CK_OBJECT_HANDLE *objects, CK_ULONG capacity, CK_ULONG *count);
CK_RV C_FindObjectsFinal(CK_SESSION_HANDLE handle);

CK_RV C_DecryptInit(CK_SESSION_HANDLE handle, const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key);
CK_RV C_Decrypt(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length, CK_BYTE *output,
                CK_ULONG *output_length);
CK_RV C_DecryptUpdate(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length, const CK_BYTE *output,
                      CK_ULONG *output_length);
CK_RV C_DecryptFinal(CK_SESSION_HANDLE handle, CK_BYTE *output, CK_ULONG *output_length);
CK_RV C_SignInit(CK_SESSION_HANDLE handle, const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key);
CK_RV C_Sign(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length, CK_BYTE *output,
             CK_ULONG *output_length);
CK_RV C_SignUpdate(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length);
CK_RV C_SignFinal(CK_SESSION_HANDLE handle, CK_BYTE *output, CK_ULONG *output_length);
CK_RV C_VerifyInit(CK_SESSION_HANDLE handle, const CK_MECHANISM *mechanism, CK_OBJECT_HANDLE key);
CK_RV C_Verify(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length, const CK_BYTE *signature,
               CK_ULONG signature_length);
CK_RV C_VerifyUpdate(CK_SESSION_HANDLE handle, const CK_BYTE *input, CK_ULONG input_length);
CK_RV C_VerifyFinal(CK_SESSION_HANDLE handle, const CK_BYTE *signature, CK_ULONG signature_length);

CK_RV C_GenerateKeyPair(CK_SESSION_HANDLE handle, const CK_MECHANISM *mechanism, const CK_ATTRIBUTE *public_attributes,
                        CK_ULONG public_count, const CK_ATTRIBUTE *private_attributes, CK_ULONG private_count,
                        CK_OBJECT_HANDLE *public_key, CK_OBJECT_HANDLE *private_key);
CK_RV C_SeedRandom(CK_SESSION_HANDLE handle, const CK_BYTE *seed, CK_ULONG length);
CK_RV C_GenerateRandom(CK_SESSION_HANDLE handle, CK_BYTE *output, CK_ULONG length);

#endif
