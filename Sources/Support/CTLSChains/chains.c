#include "CTLSChains.h"

// These headers belong to swift-nio-ssl's copy of BoringSSL, so the same code decides here and in a handshake.
#include <CNIOBoringSSL_err.h>
#include <CNIOBoringSSL_x509.h>

typedef X509 *certificate_reader(X509 **, const uint8_t **, long);

// Returns NULL unless all bytes are certificates, and there is at least one.
static STACK_OF(X509) * read_all(certificate_reader *read, const uint8_t *bytes, size_t size) {
    if (size == 0) return NULL;
    const uint8_t *end = bytes + size;
    STACK_OF(X509) *all = sk_X509_new_null();
    while (all != NULL && bytes < end) {
        X509 *certificate = read(NULL, &bytes, end - bytes);
        if (certificate == NULL || sk_X509_push(all, certificate) == 0) {
            X509_free(certificate);
            sk_X509_pop_free(all, X509_free);
            return NULL;
        }
    }
    return all;
}

static bool add_all(X509_STORE *store, const STACK_OF(X509) * anchors) {
    for (size_t index = 0; index < sk_X509_num(anchors); index++) {
        if (X509_STORE_add_cert(store, sk_X509_value(anchors, index)) != 1) return false;
    }
    return true;
}

bool claviger_trusts_client(const uint8_t *chain, size_t chain_size, const uint8_t *anchors, size_t anchors_size) {
    STACK_OF(X509) *presented = read_all(d2i_X509, chain, chain_size);
    STACK_OF(X509) *trusted = read_all(d2i_X509_AUX, anchors, anchors_size);
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    bool is_ready = presented != NULL && trusted != NULL && store != NULL && context != NULL &&
                    add_all(store, trusted) &&
                    X509_STORE_CTX_init(context, store, sk_X509_value(presented, 0), presented) == 1 &&
                    X509_STORE_CTX_set_default(context, "ssl_client") == 1;
    bool is_trusted = is_ready && X509_verify_cert(context) == 1;
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    sk_X509_pop_free(trusted, X509_free);
    sk_X509_pop_free(presented, X509_free);
    // The handshake that runs on this thread would take errors in the queue for its own.
    ERR_clear_error();
    return is_trusted;
}
