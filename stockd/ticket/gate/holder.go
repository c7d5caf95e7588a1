package gate

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"errors"

	"ticketrush/stockd/order"
)

const (
	saltBytes     = 16
	documentBytes = 16
)

// holderCipher returns an AES-GCM cipher whose key derives from a ticket code. Each key encrypts only one plaintext, so
// a zero nonce is safe.
func holderCipher(code string) cipher.AEAD {
	key := sha256.Sum256([]byte("ticketrush/gate/holder/v1\x00" + code))
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(err) // unreachable: the key length is valid
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic(err) // unreachable: the block size is valid
	}
	return aead
}

// Seal encrypts a ticket holder's name for Bundle.Holders. The key is derived from the ticket's code, so a gate can
// read the name only after scanning the ticket. The document parameter is the 16-byte keyed hash of the holder's
// identity document, or nil.
func Seal(code string, salt []byte, name string, document []byte) []byte {
	aead := holderCipher(code)
	plain := append([]byte{byte(len(salt)), byte(len(document))}, salt...)
	plain = append(append(plain, document...), name...)
	return aead.Seal(nil, make([]byte, aead.NonceSize()), plain, nil)
}

var errHolder = errors.New("the holder does not belong to the code")

// decryptHolder decrypts a holder's name and verifies it against the holder hash that is signed in the code.
func decryptHolder(code string, sealed []byte, signed [8]byte) (name string, err error) {
	aead := holderCipher(code)
	plain, err := aead.Open(nil, make([]byte, aead.NonceSize()), sealed, nil)
	if err != nil || len(plain) < 2 {
		return "", errHolder
	}
	salt, document := int(plain[0]), int(plain[1])
	if salt > saltBytes || document > documentBytes || len(plain) < 2+salt+document {
		return "", errHolder
	}
	rest := plain[2:]
	var hashed []byte
	if document > 0 {
		hashed = rest[salt : salt+document]
	}
	name = string(rest[salt+document:])
	if order.HolderHash(rest[:salt], name, hashed) != signed {
		return "", errHolder
	}
	return name, nil
}
