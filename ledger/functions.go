package ledger

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"embed"
	"encoding/hex"
	"io/fs"
	"strings"
)

// functions holds the ledger's SQL functions as CREATE OR REPLACE statements. released.sha256 lists the hash of each
// released set of functions, one per line.
//
//go:embed functions/*.sql functions/released.sha256
var functions embed.FS

// functionsStep is the name of the migration step that replaces the functions.
const functionsStep = "functions"

// functionSet returns the concatenated function files and their hash, as scripts/freeze-schema.sh computes it.
func functionSet() (hash [32]byte, text string, err error) {
	names, err := fs.Glob(functions, "functions/*.sql") // sorted
	if err != nil {
		return hash, "", err
	}
	var all strings.Builder
	for _, name := range names {
		body, err := functions.ReadFile(name)
		if err != nil {
			return hash, "", err
		}
		all.Write(body)
	}
	return sha256.Sum256([]byte(all.String())), all.String(), nil
}

// functionsPending reports whether hash is missing from ledger.function_sets. The table must exist.
func functionsPending(ctx context.Context, tx *sql.Tx, hash [32]byte) (bool, error) {
	var known bool
	err := tx.QueryRowContext(ctx, "SELECT EXISTS (SELECT 1 FROM ledger.function_sets WHERE hash = $1)",
		hash[:]).Scan(&known)
	return !known, err
}

// applyFunctions installs this program's SQL functions and reports whether it did. It does nothing if the ledger has
// already recorded their hash. The installed functions are then either the same or newer, and must not be downgraded
// while newer nodes use them.
func applyFunctions(ctx context.Context, db *sql.DB) (bool, error) {
	hash, text, err := functionSet()
	if err != nil {
		return false, err
	}
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return false, err
	}
	defer tx.Rollback()
	// Serialize nodes that start at the same time.
	if _, err := tx.ExecContext(ctx, "LOCK TABLE ledger.function_sets IN SHARE ROW EXCLUSIVE MODE"); err != nil {
		return false, err
	}
	if pending, err := functionsPending(ctx, tx, hash); err != nil || !pending {
		return false, err
	}
	// A function may call another that is defined later.
	if _, err := tx.ExecContext(ctx, "SET LOCAL check_function_bodies = off; "+shortLockTimeout); err != nil {
		return false, err
	}
	if _, err := tx.ExecContext(ctx, text); err != nil {
		return false, err
	}
	released, err := functions.ReadFile("functions/released.sha256")
	if err != nil {
		return false, err
	}
	for _, line := range append(strings.Fields(string(released)), hex.EncodeToString(hash[:])) {
		if _, err := tx.ExecContext(ctx,
			"INSERT INTO ledger.function_sets(hash) VALUES (decode($1, 'hex')) ON CONFLICT DO NOTHING", line); err != nil {
			return false, err
		}
	}
	return true, tx.Commit()
}
