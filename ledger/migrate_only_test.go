package ledger

import "context"

// MigrateOnly applies a single migration, even if later ones are already applied.
func MigrateOnly(ctx context.Context, dsn string, version int64) error {
	db, err := openPool(dsn, 2)
	if err != nil {
		return err
	}
	defer db.Close()
	provider, err := migrator(db)
	if err != nil {
		return err
	}
	if _, err := provider.ApplyVersion(ctx, version, true); err != nil {
		return migrationError(err)
	}
	return nil
}
