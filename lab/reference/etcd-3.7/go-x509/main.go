// Command go-x509 judges certificate chains with crypto/x509, as crypto/tls does in a handshake.
//
// It reads a stream of JSON requests from standard input, and prints one line for each: "ok" or the error.
package main

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
)

type request struct {
	Roots     [][]byte
	Presented [][]byte // the leaf, then any intermediates
	Host      string   // the dialed host; empty for a client's certificate
}

func pool(encoded [][]byte) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	for _, der := range encoded {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		pool.AddCert(certificate)
	}
	return pool, nil
}

func verify(r request) error {
	leaf, err := x509.ParseCertificate(r.Presented[0])
	if err != nil {
		return err
	}
	options := x509.VerifyOptions{DNSName: r.Host}
	if r.Host == "" {
		options.KeyUsages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	if options.Roots, err = pool(r.Roots); err != nil {
		return err
	}
	if options.Intermediates, err = pool(r.Presented[1:]); err != nil {
		return err
	}
	_, err = leaf.Verify(options)
	return err
}

func main() {
	requests := json.NewDecoder(os.Stdin)
	for {
		var r request
		if err := requests.Decode(&r); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if err := verify(r); err != nil {
			fmt.Println(strings.ReplaceAll(err.Error(), "\n", " "))
		} else {
			fmt.Println("ok")
		}
	}
}
