/// What a file has in place of a key that can be used. No case carries bytes of a key.
enum KeyFinding: Error, Equatable {
    case empty, unknown, damaged, damagedPEM
    /// A public key where the private one is needed, or the reverse.
    case otherHalf, privateOpenSSH
    case several(Int)
    case encrypted, encryptedOpenSSH
    case certificate, request, parameters
    case pkcs12, putty, ssh2PublicKey, pgp, javaKeystore
    case keySet(Int), symmetricJWK, withoutPrimes
    case explicitCurve, onlyForSignatures, withoutSeed, halvesDiffer
    /// The name of an algorithm or a curve.
    case unsupported(String)
    /// Of RSA, in bits.
    case unsupportedSize(Int)

    /// What was found, and what to do. Commands read `path` and write a new file beside it.
    func problem(path: String, wantsPrivateKey: Bool) -> String {
        let file = Self.quoted(path)
        let new = Self.quoted(path + ".new")
        let wanted = wantsPrivateKey ? "private key" : "public key"
        let pkey = "openssl pkey -in \(file)"
        let noPrivateKey = ", which has no private key: specify the file with the private key"
        switch self {
        case .empty: return "this is empty, but must be a \(wanted)"
        case .unknown: return "this is not a \(wanted) in PEM, DER, base64, JWK or OpenSSH format"
        case .damaged: return "this key is damaged or incomplete: copy the original file again"
        case .damagedPEM: return "this PEM is truncated, or has characters that are not base64: copy the original again"
        case .otherHalf where wantsPrivateKey: return "this is a public key: specify the file with the private key"
        case .otherHalf: return "this is a private key: get its public key with `\(pkey) -pubout -out \(new)`"
        case .privateOpenSSH:
            return "this is an OpenSSH private key: get its public key with `ssh-keygen -y -f \(file) > \(new)`"
        case .several(let count):
            return "this contains \(count) keys: save only the required \(wanted) to a separate file"
        case .encrypted where wantsPrivateKey:
            return "this private key is encrypted: decrypt it with `\(pkey) -out \(new)`"
        case .encrypted:
            return "this is an encrypted private key: get its public key with `\(pkey) -pubout -out \(new)`"
        case .encryptedOpenSSH:
            return
                "this OpenSSH private key is encrypted: decrypt a copy with `cp \(file) \(new) && ssh-keygen -p -N '' "
                + "-f \(new)`"
        case .certificate where wantsPrivateKey: return "this is a certificate" + noPrivateKey
        case .certificate:
            return "this is a certificate: get its public key with `openssl x509 -in \(file) -pubkey -noout > \(new)`"
        case .request where wantsPrivateKey: return "this is a certificate request" + noPrivateKey
        case .request:
            return "this is a certificate request: get its public key with "
                + "`openssl req -in \(file) -pubkey -noout > \(new)`"
        case .parameters: return "this contains only an algorithm's parameters, and no \(wanted)"
        case .pkcs12:
            let rest = wantsPrivateKey ? "-nocerts -nodes -out" : "-nokeys -clcerts | openssl x509 -pubkey -noout >"
            return
                "this is a PKCS #12 file: get its \(wanted) with `openssl pkcs12 -in \(file) \(rest) \(new)`, and add "
                + "-legacy if openssl reports unsupported encryption"
        case .putty:
            let form = wantsPrivateKey ? "private-openssh-new" : "public-openssh"
            return "this is a PuTTY key: convert it with `puttygen \(file) -O \(form) -o \(new)`"
        case .ssh2PublicKey where wantsPrivateKey: return "this is an SSH2 public key" + noPrivateKey
        case .ssh2PublicKey: return "this is an SSH2 public key: convert it with `ssh-keygen -i -f \(file) > \(new)`"
        default: return unusable(pkey: pkey, file: file, new: new, wantsPrivateKey: wantsPrivateKey)
        }
    }

    /// The problems of keys that were understood.
    private func unusable(pkey: String, file: String, new: String, wantsPrivateKey: Bool) -> String {
        switch self {
        case .pgp: "this is an OpenPGP key, which Claviger does not read: generate a key with openssl"
        case .javaKeystore: "this is a Java keystore: export the key as PKCS #12 with keytool, and specify that file"
        case .keySet(0): "this JWK set has no keys"
        case .keySet(let count):
            "this JWK set has \(count) keys: pick one, such as the first with `jq '.keys[0]' \(file) > \(new)`"
        case .symmetricJWK:
            "this JWK is a symmetric key: for AES or HMAC, save it with `jq -r .k \(file) > \(new)` and import that "
                + "with --material-encoding base64"
        case .explicitCurve:
            "this key defines its curve with explicit parameters: convert it to a named curve with "
                + "`\(pkey)\(wantsPrivateKey ? "" : " -pubin") -ec_param_enc named_curve -out \(new)`"
        case .onlyForSignatures:
            "this RSA key is restricted to PSS signatures, so nothing can be encrypted to it: use a plain RSA key"
        case .withoutSeed:
            "this key has only its expanded form, but Claviger requires the seed, which cannot be computed from that "
                + "form: export the key with its seed from where it was generated, as OpenSSL 3.5 does by default"
        case .halvesDiffer: "the parts of this key do not belong together: copy the original file again"
        case .withoutPrimes:
            "this RSA JWK lacks p, q and qi: export the key with them, or convert it to PEM with a library that "
                + "recovers them, such as PyJWT"
        case .unsupported(let name): "this is a key of \(name), for which Claviger has no algorithm"
        case .unsupportedSize(let bits): "this RSA key has \(bits) bits, but Claviger supports only 2048, 3072 and 4096"
        default: "this key cannot be used"
        }
    }

    /// A word for a shell.
    private static func quoted(_ path: String) -> String {
        let path = path.hasPrefix("-") ? "./" + path : path
        let isPlain = path.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-/+@".contains($0)) }
        return isPlain ? path : "'" + path.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
    }
}
