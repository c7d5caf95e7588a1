package ledger

import (
	"context"
	"database/sql"
	"sync"
)

// statementCache runs a pool's queries as prepared statements, so that each is planned once per connection and takes
// one round trip instead of two. The cache is bounded, because all queries come from generated code.
type statementCache struct {
	pool *sql.DB
	// admit, if set, runs before each call and may reject it.
	admit func(context.Context) error

	mu       sync.RWMutex // guards prepared
	prepared map[string]*sql.Stmt
}

func newStatementCache(pool *sql.DB, admit func(context.Context) error) *statementCache {
	return &statementCache{pool: pool, admit: admit, prepared: map[string]*sql.Stmt{}}
}

// statement returns the prepared statement for query. database/sql prepares it on each connection at first use.
func (s *statementCache) statement(ctx context.Context, query string) (*sql.Stmt, error) {
	if s.admit != nil {
		if err := s.admit(ctx); err != nil {
			return nil, err
		}
	}
	s.mu.RLock()
	stmt, ok := s.prepared[query]
	s.mu.RUnlock()
	if ok {
		return stmt, nil
	}
	stmt, err := s.pool.PrepareContext(ctx, query)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if first, ok := s.prepared[query]; ok {
		return first, stmt.Close()
	}
	s.prepared[query] = stmt
	return stmt, nil
}

// ExecContext implements db.DBTX.
func (s *statementCache) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	stmt, err := s.statement(ctx, query)
	if err != nil {
		return nil, err
	}
	return stmt.ExecContext(ctx, args...)
}

// PrepareContext implements db.DBTX. The caller must close the statement.
func (s *statementCache) PrepareContext(ctx context.Context, query string) (*sql.Stmt, error) {
	return s.pool.PrepareContext(ctx, query)
}

// QueryContext implements db.DBTX.
func (s *statementCache) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	stmt, err := s.statement(ctx, query)
	if err != nil {
		return nil, err
	}
	return stmt.QueryContext(ctx, args...)
}

// QueryRowContext implements db.DBTX.
func (s *statementCache) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	stmt, err := s.statement(ctx, query)
	if err != nil {
		return failedRow(err)
	}
	return stmt.QueryRowContext(ctx, args...)
}
