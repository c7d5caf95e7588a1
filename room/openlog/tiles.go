package openlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"sync"

	"golang.org/x/mod/sumdb/tlog"
)

// A C2SP tile spans 8 tree levels, and so holds 256 hashes or entries.
const (
	tileHeight = 8
	tileWidth  = 1 << tileHeight
	pathMax    = 60
)

// ErrNoTile is returned for a path that does not exist in a log of the given size.
var ErrNoTile = errors.New("openlog: no such tile")

// Entries reads the stored entries of a log.
type Entries interface {
	// ReadEntries returns the entries with indexes in [from, to). The range has at most 256 entries, all below the size
	// passed to Tiles.
	ReadEntries(from, to int64) ([][]byte, error)
}

// Tiles serves a log's tiles and proofs from its stored entries. It caches 32 bytes per 256 entries, and is safe for
// concurrent use. Pass only sizes whose entries are durably stored.
type Tiles struct {
	entries Entries
	mu      sync.Mutex
	cache   map[int64]tlog.Hash // hashes of complete bundles, by index; guarded by mu
}

// NewTiles returns a Tiles that reads from entries.
func NewTiles(entries Entries) *Tiles {
	return &Tiles{entries: entries, cache: map[int64]tlog.Hash{}}
}

// EntriesPath returns the path of entry bundle n, which has width entries.
func EntriesPath(n int64, width int) string {
	return "tile/entries/" + strings.TrimPrefix(tlog.Tile{H: tileHeight, L: -1, N: n, W: width}.Path(), "tile/8/data/")
}

// TilePath returns the path of a tile of hashes.
func TilePath(level int, n int64, width int) string {
	return "tile/" + strings.TrimPrefix(tlog.Tile{H: tileHeight, L: level, N: n, W: width}.Path(), "tile/8/")
}

// parsePath parses a C2SP tile path. Unlike a tlog path, it omits the height and uses "entries" for "data".
func parsePath(path string) (tlog.Tile, error) {
	rest, ok := strings.CutPrefix(path, "tile/")
	if !ok || len(path) > pathMax || strings.HasPrefix(rest, "data/") {
		return tlog.Tile{}, ErrNoTile
	}
	if n, ok := strings.CutPrefix(rest, "entries/"); ok {
		rest = "data/" + n
	}
	tile, err := tlog.ParseTilePath(fmt.Sprintf("tile/%d/%s", tileHeight, rest))
	if err != nil {
		return tlog.Tile{}, ErrNoTile
	}
	return tile, nil
}

// Serve returns the hash tile or entry bundle at path in a log of the given size. It returns ErrNoTile if there is
// none, or the error from reading entries. Tiles are immutable and may be cached indefinitely.
func (t *Tiles) Serve(path string, size int64) ([]byte, error) {
	tile, err := parsePath(path)
	if err != nil {
		return nil, err
	}
	level := max(tile.L, 0) * tileHeight
	if level >= 63 || tile.N > size>>level || tile.N*tileWidth+int64(tile.W) > size>>level {
		return nil, ErrNoTile
	}
	if tile.L >= 0 {
		return tlog.ReadTileData(tile, t)
	}
	entries, err := t.read(tile.N*tileWidth, int64(tile.W))
	if err != nil {
		return nil, err
	}
	var out []byte
	for _, e := range entries {
		out = binary.BigEndian.AppendUint16(out, uint16(len(e)))
		out = append(out, e...)
	}
	return out, nil
}

// ProveInclusion returns a proof, for tlog.CheckRecord, that the entry at the given index is in the log of the given
// size.
func (t *Tiles) ProveInclusion(index, size int64) (tlog.RecordProof, error) {
	return tlog.ProveRecord(size, index, t)
}

// ProveConsistency returns a proof, for tlog.CheckTree, that the log at an earlier size (the first parameter) is a
// prefix of the log at a later size (the second).
func (t *Tiles) ProveConsistency(old, size int64) (tlog.TreeProof, error) {
	return tlog.ProveTree(size, old, t)
}

func (t *Tiles) read(from, n int64) ([][]byte, error) {
	entries, err := t.entries.ReadEntries(from, from+n)
	if err != nil {
		return nil, fmt.Errorf("openlog: read the entries from %d on: %w", from, err)
	}
	if int64(len(entries)) != n {
		return nil, fmt.Errorf("openlog: got %d entries from index %d, want %d", len(entries), from, n)
	}
	for _, e := range entries {
		if len(e) > EntryMax {
			return nil, fmt.Errorf("openlog: an entry after %d has %d bytes, at most %d", from, len(e), EntryMax)
		}
	}
	return entries, nil
}

// ReadHashes implements tlog.HashReader. Consecutive indexes in the same tile share one read of its entries.
func (t *Tiles) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	out := make([]tlog.Hash, len(indexes))
	var leaves []tlog.Hash
	var first int64 // index of leaves[0]
	for i, index := range indexes {
		level, n := tlog.SplitStoredHashIndex(index)
		if level >= tileHeight {
			h, err := t.upperHash(level, n)
			if err != nil {
				return nil, err
			}
			out[i] = h
			continue
		}
		lo, hi := n<<level, (n+1)<<level
		if lo < first || hi > first+int64(len(leaves)) {
			first = lo
			var err error
			if leaves, err = t.leaves(lo, leavesEnd(indexes[i:], lo)-lo); err != nil {
				return nil, err
			}
		}
		out[i] = subtreeRoot(leaves[lo-first : hi-first])
	}
	return out, nil
}

// leavesEnd returns the exclusive end of the range of leaves that must be read for the given hash indexes, within the
// tile that contains leaf number lo.
func leavesEnd(indexes []int64, lo int64) (end int64) {
	for _, index := range indexes {
		if level, n := tlog.SplitStoredHashIndex(index); level < tileHeight && n<<level >= lo &&
			n<<level/tileWidth == lo/tileWidth {
			end = max(end, (n+1)<<level)
		}
	}
	return end
}

// leaves returns the hashes of n consecutive entries, starting at the given index.
func (t *Tiles) leaves(from, n int64) ([]tlog.Hash, error) {
	entries, err := t.read(from, n)
	if err != nil {
		return nil, err
	}
	out := make([]tlog.Hash, n)
	for i, e := range entries {
		out[i] = tlog.RecordHash(e)
	}
	return out, nil
}

// upperHash returns hash n of a level at or above tileHeight.
func (t *Tiles) upperHash(level int, n int64) (tlog.Hash, error) {
	if level > tileHeight {
		left, err := t.upperHash(level-1, 2*n)
		if err != nil {
			return tlog.Hash{}, err
		}
		right, err := t.upperHash(level-1, 2*n+1)
		return tlog.NodeHash(left, right), err
	}
	t.mu.Lock()
	h, ok := t.cache[n]
	t.mu.Unlock()
	if ok {
		return h, nil
	}
	leaves, err := t.leaves(n*tileWidth, tileWidth)
	if err != nil {
		return tlog.Hash{}, err
	}
	h = subtreeRoot(leaves)
	t.mu.Lock()
	t.cache[n] = h
	t.mu.Unlock()
	return h, nil
}

// subtreeRoot returns the Merkle root of hashes, whose length must be a power of two.
func subtreeRoot(hashes []tlog.Hash) tlog.Hash {
	if len(hashes) == 1 {
		return hashes[0]
	}
	half := len(hashes) / 2
	return tlog.NodeHash(subtreeRoot(hashes[:half]), subtreeRoot(hashes[half:]))
}

// parseBundle splits a bundle of n entries.
func parseBundle(b []byte, n int) ([][]byte, error) {
	entries := make([][]byte, 0, n)
	for len(entries) < n {
		if len(b) < 2 || len(b)-2 < int(binary.BigEndian.Uint16(b)) {
			return nil, fmt.Errorf("the bundle ends after %d of %d entries", len(entries), n)
		}
		end := 2 + int(binary.BigEndian.Uint16(b))
		entries = append(entries, b[2:end])
		b = b[end:]
	}
	if len(b) > 0 {
		return nil, fmt.Errorf("%d bytes stand after the %d entries of the bundle", len(b), n)
	}
	return entries, nil
}
