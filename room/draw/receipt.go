package draw

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"golang.org/x/mod/sumdb/tlog"
)

// ReceiptFormat names the format of a receipt.
const ReceiptFormat = "ticketrush-receipt/1"

// receiptMax is the maximum size of a receipt in bytes. In a draw of a million visitors, a receipt has about 1,700
// bytes, plus the escaped name of the beacon's source.
const receiptMax = 8 << 10

// Receipt proves a visitor's rank in a draw. In JSON, the tid is 32 hexadecimal digits, and the path hashes are base64
// as in C2SP proofs. The rank is a decimal string, because JavaScript numbers are exact only up to 2^53.
type Receipt struct {
	Format string `json:"format"`
	Terms
	Tid     TidText    `json:"tid"`
	Index   int64      `json:"index"` // zero-based index in the sorted list
	Path    []PathHash `json:"path"`  // Merkle inclusion proof, from the leaf upward
	Rank    uint64     `json:"rank,string"`
	Ordinal int64      `json:"ordinal"` // 1 to N; the receipt alone does not prove it
}

// TidText is a Tid that is written as 32 lower-case hexadecimal digits.
type TidText Tid

// String returns the tid in hexadecimal.
func (t TidText) String() string { return hex.EncodeToString(t[:]) }

// MarshalText implements encoding.TextMarshaler.
func (t TidText) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (t *TidText) UnmarshalText(text []byte) error { return unhex(t[:], text) }

// PathHash is a hash in a Merkle inclusion proof. Its text form is base64.
type PathHash [32]byte

// MarshalText implements encoding.TextMarshaler.
func (h PathHash) MarshalText() ([]byte, error) {
	return base64.StdEncoding.AppendEncode(nil, h[:]), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (h *PathHash) UnmarshalText(text []byte) error {
	raw, err := base64.StdEncoding.Strict().DecodeString(string(text))
	if err != nil || len(raw) != len(h) {
		return fmt.Errorf("path: %.80q is not the base64 of 32 bytes", text)
	}
	copy(h[:], raw)
	return nil
}

// Receipt returns the receipt for tid, and reports whether tid is on the list. It takes about 100 µs.
func (d *Drawn) Receipt(tid Tid) (r *Receipt, ok bool) {
	index, ok := d.Index(tid)
	if !ok {
		return nil, false
	}
	r = &Receipt{Format: ReceiptFormat, Terms: d.terms, Tid: TidText(tid), Index: index, Path: []PathHash{}}
	for _, h := range d.tree.proof(index) {
		r.Path = append(r.Path, PathHash(h))
	}
	r.Rank, r.Ordinal, _ = d.Place(tid)
	return r, true
}

// ParseReceipt parses a JSON receipt, rejecting unknown and malformed fields. It does not verify the receipt.
func ParseReceipt(text []byte) (*Receipt, error) {
	if len(text) > receiptMax {
		return nil, stepErrorf(StepFormat, "a receipt has at most %d bytes, this has %d", receiptMax, len(text))
	}
	r := new(Receipt)
	if err := decode(text, r); err != nil {
		return nil, &Fault{StepFormat, err}
	}
	return r, nil
}

// decode decodes exactly one JSON value, rejecting unknown fields and trailing data.
func decode(text []byte, into any) error {
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(into); err != nil {
		return fmt.Errorf("not the JSON that is expected: %w", err)
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return errors.New("something stands after the JSON")
	}
	return nil
}

// Trusted holds the hashes that a receipt must match. The verifier obtains them independently, from the room's
// transparency log or from its page before the opening. Zero hashes are not compared. If both are zero, Verify proves
// only that a receipt is self-consistent.
type Trusted struct {
	Commitment Hash
	Root       Hash
}

// Verify checks the receipt, and returns a *Fault for the first step that fails. It checks only that the ordinal is
// between 1 and N; Report.CheckReceipt verifies its value.
func (r *Receipt) Verify(known Trusted) error {
	if r.Format != ReceiptFormat {
		return stepErrorf(StepFormat, "the format is %q, this program knows %q", r.Format, ReceiptFormat)
	}
	if err := r.checkFormat(); err != nil {
		return err
	}
	if known.Commitment != (Hash{}) && known.Commitment != r.Commitment {
		return stepErrorf(StepCommitment, "%w: %v, published was %v", errNotPublished, r.Commitment, known.Commitment)
	}
	if known.Root != (Hash{}) && known.Root != r.Root {
		return stepErrorf(StepRoot, "%w: %v, published was %v", errNotPublished, r.Root, known.Root)
	}
	if err := r.checkSecret(); err != nil {
		return err
	}
	if err := r.checkBeacon(); err != nil {
		return err
	}
	if err := r.checkInclusion(); err != nil {
		return err
	}
	if rank := Rank(r.DeriveSeed(), Tid(r.Tid)); rank != r.Rank {
		return stepErrorf(StepRank, "the rank is %d, by seed and tid it is %d", r.Rank, rank)
	}
	if r.Ordinal < 1 || r.Ordinal > r.N {
		return stepErrorf(StepOrdinal, "the ordinal is %d of %d", r.Ordinal, r.N)
	}
	return nil
}

func (r *Receipt) checkInclusion() error {
	if r.Index < 0 || r.Index >= r.N {
		return stepErrorf(StepInclusion, "the index is %d in a list of %d", r.Index, r.N)
	}
	path := make(tlog.RecordProof, len(r.Path))
	for i, h := range r.Path {
		path[i] = tlog.Hash(h)
	}
	tid := Tid(r.Tid)
	if err := tlog.CheckRecord(path, r.N, tlog.Hash(r.Root), r.Index, leafHash(&tid)); err != nil {
		return stepErrorf(StepInclusion, "the path does not lead from the tid to the root: %w", err)
	}
	return nil
}
