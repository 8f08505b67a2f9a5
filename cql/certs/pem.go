package certs

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/helenusdb/helenus/internal/textfile"
)

const pemBegin = "-----BEGIN "

var errNoPEM = errors.New("it has no certificate or key in PEM")

// tidyPEM extracts the blocks of a PEM text. The text may be saved in another encoding, indented, or concatenated from several files. A
// damaged block is an error, although the standard library would skip it.
func tidyPEM(data []byte) (blocks []byte, err error) {
	text, err := textfile.Decode(data)
	if err != nil || !bytes.Contains(text, []byte(pemBegin)) {
		return nil, errNoPEM
	}
	var block []byte
	for line := range strings.Lines(strings.NewReplacer("\ufeff", "\n", "-----"+pemBegin, "-----\n"+pemBegin).Replace(string(text))) {
		line = strings.TrimSpace(line)
		begins, ends := strings.HasPrefix(line, pemBegin), strings.HasPrefix(line, "-----END ")
		if begins && block != nil {
			break
		}
		if begins || ends || block != nil {
			block = append(block, line+"\n"...)
		}
		if ends {
			if b, _ := pem.Decode(block); b == nil {
				break
			}
			blocks, block = append(blocks, block...), nil
		}
	}
	if block != nil {
		return nil, fmt.Errorf("its PEM block %d is damaged or cut off", 1+bytes.Count(blocks, []byte(pemBegin)))
	}
	return blocks, nil
}

// ReadPEM returns the blocks of a PEM file, for tls.X509KeyPair.
func ReadPEM(path string) ([]byte, error) {
	data, err := readStore(path)
	if err != nil {
		return nil, err
	}
	if data, err = tidyPEM(data); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return data, nil
}

// ReadRoots returns the certificates of a PEM file.
func ReadRoots(path string) (*x509.CertPool, error) {
	text, err := ReadPEM(path)
	if err != nil {
		return nil, err
	}
	roots, err := parseRoots(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return poolOf(roots), nil
}

func poolOf(list []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range list {
		pool.AddCert(c)
	}
	return pool
}

// parseRoots returns the certificates among PEM blocks.
func parseRoots(text []byte) (roots []*x509.Certificate, _ error) {
	for b, rest := pem.Decode(text); b != nil; b, rest = pem.Decode(rest) {
		if b.Type != "CERTIFICATE" {
			continue
		}
		switch c, err := x509.ParseCertificate(b.Bytes); {
		case err == nil:
			roots = append(roots, c)
		// A negative serial number is no error, because the CA bundles of operating systems contain an old root certificate that has one.
		case !strings.Contains(err.Error(), "negative serial number"):
			return nil, fmt.Errorf("certificate %d: %w", len(roots)+1, err)
		}
	}
	if len(roots) == 0 {
		return nil, errors.New("no certificate found")
	}
	return roots, nil
}
