// The TLS library's own verification of certificate chains, which swift-nio-ssl does not offer to a custom callback.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Whether a TLS server that trusts these anchors accepts a client with this chain now.
//
// `chain` holds certificates in DER without gaps, the client's first. In `anchors`, each certificate is followed by its
// trust settings, as in OpenSSL's format TRUSTED CERTIFICATE.
bool claviger_trusts_client(const uint8_t *_Nullable chain, size_t chain_size, const uint8_t *_Nullable anchors,
                            size_t anchors_size);
