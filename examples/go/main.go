// Encrypts and decrypts at the federation of `make up`; docs/guides/clients.md says what it needs.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"

	clavigerv1 "hello/claviger/v1"
)

// connect shows the identity's certificate, and verifies the node by the address in its own.
func connect(node, identity string) (*grpc.ClientConn, error) {
	own, err := tls.LoadX509KeyPair(filepath.Join(identity, "cert.pem"), filepath.Join(identity, "key.pem"))
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(filepath.Join(identity, "ca.pem"))
	if err != nil {
		return nil, err
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("ca.pem in %s has no certificate", identity)
	}
	settings := &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: authorities, MinVersion: tls.VersionTLS13}
	return grpc.Dial(node, grpc.WithTransportCredentials(credentials.NewTLS(settings)))
}

func main() {
	node := flag.String("node", "127.0.0.1:7201", "the API port of a holder")
	identity := flag.String("identity", "../.local/identities/shop", "the folder with ca.pem, cert.pem and key.pem")
	key := flag.String("key", "eu/acme/hello", "the key's name")
	flag.Parse()

	connection, err := connect(*node, *identity)
	if err != nil {
		log.Fatal(err)
	}
	defer connection.Close()
	keys := clavigerv1.NewKeyServiceClient(connection)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	// A failed call has the stable name of its error in a trailer.
	var trailer metadata.MD
	request := &clavigerv1.EncryptRequest{Key: *key, Plaintext: []byte("order 7")}
	sealed, err := keys.Encrypt(ctx, request, grpc.Trailer(&trailer))
	if err != nil {
		log.Fatal(trailer.Get("claviger-code"), err)
	}
	opened, err := keys.Decrypt(ctx, &clavigerv1.DecryptRequest{Ciphertext: sealed.Ciphertext}, grpc.Trailer(&trailer))
	if err != nil {
		log.Fatal(trailer.Get("claviger-code"), err)
	}
	fmt.Println(string(opened.Plaintext))
}
