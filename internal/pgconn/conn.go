package pgconn

import (
	"context"
	"database/sql/driver"
	"errors"
	"io"
	"time"
)

// driverConn, driverStmt and driverRows are the interfaces that lib/pq implements.
type (
	driverConn interface {
		driver.Conn
		driver.ConnBeginTx
		driver.ExecerContext
		driver.QueryerContext
		driver.NamedValueChecker
		driver.Validator
	}
	driverStmt interface {
		driver.Stmt
		driver.StmtExecContext
		driver.StmtQueryContext
	}
	driverRows interface {
		driver.RowsNextResultSet
		ColumnTypeDatabaseTypeName(index int) string
	}
)

// conn wraps a lib/pq connection and never passes it a cancellable context. Package database/sql serializes calls to
// its methods.
type conn struct {
	inner  driverConn
	socket *socket
	server Server
	pid    int64

	opened    time.Time
	replaceAt time.Time // when a Warmer replaces the connection; zero until it has seen it
	warm      bool      // whether a Warmer has warmed it

	call call
	tx   context.Context // of the open transaction
	// closedStatements are deallocated by the next call, so that closing a pool needs no round trips.
	closedStatements []driver.Stmt
}

// IsValid implements driver.Validator.
func (c *conn) IsValid() bool { return c.socket.aborted.Load() == nil && c.inner.IsValid() }

// ResetSession implements driver.SessionResetter. It detects that the server closed an idle connection, early enough
// for database/sql to use another connection instead.
func (c *conn) ResetSession(context.Context) error {
	if c.IsValid() && hasInput(c.socket.Conn) && c.socket.aborted.Load() == nil {
		c.failGroup(errSessionEnded)
	}
	if !c.IsValid() {
		return errStale
	}
	return nil
}

// CheckNamedValue implements driver.NamedValueChecker.
func (c *conn) CheckNamedValue(value *driver.NamedValue) error { return c.inner.CheckNamedValue(value) }

// Close implements driver.Conn.
func (c *conn) Close() error {
	_ = c.socket.SetDeadline(time.Now().Add(cancelGrace))
	_ = c.inner.Close() // sends Terminate if the socket still works
	return c.socket.Close()
}

// Ping implements driver.Pinger.
func (c *conn) Ping(ctx context.Context) error {
	_, err := c.ExecContext(ctx, ";", nil)
	return err
}

// ExecContext implements driver.ExecerContext.
func (c *conn) ExecContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Result, error) {
	if err := c.begin(ctx); err != nil {
		return nil, err
	}
	result, err := c.inner.ExecContext(context.Background(), query, args)
	return result, c.end(err)
}

// QueryContext implements driver.QueryerContext.
func (c *conn) QueryContext(ctx context.Context, query string, args []driver.NamedValue) (driver.Rows, error) {
	if err := c.begin(ctx); err != nil {
		return nil, err
	}
	return c.wrapRows(c.inner.QueryContext(context.Background(), query, args))
}

func (c *conn) wrapRows(inner driver.Rows, err error) (driver.Rows, error) {
	if err != nil {
		return nil, c.end(err)
	}
	return &rows{driverRows: inner.(driverRows), conn: c}, nil
}

// Prepare implements driver.Conn.
func (c *conn) Prepare(query string) (driver.Stmt, error) {
	return c.PrepareContext(context.Background(), query)
}

// PrepareContext implements driver.ConnPrepareContext.
func (c *conn) PrepareContext(ctx context.Context, query string) (driver.Stmt, error) {
	if err := c.begin(ctx); err != nil {
		return nil, err
	}
	prepared, err := c.inner.Prepare(query)
	if err := c.end(err); err != nil {
		return nil, err
	}
	inner, ok := prepared.(driverStmt)
	if !ok {
		_ = c.socket.Close()
		return nil, errors.New("COPY is not supported on the ledger's connections")
	}
	return &stmt{driverStmt: inner, conn: c}, nil
}

// Begin implements driver.Conn.
func (c *conn) Begin() (driver.Tx, error) { return c.BeginTx(context.Background(), driver.TxOptions{}) }

// BeginTx implements driver.ConnBeginTx.
func (c *conn) BeginTx(ctx context.Context, options driver.TxOptions) (driver.Tx, error) {
	if err := c.begin(ctx); err != nil {
		return nil, err
	}
	inner, err := c.inner.BeginTx(context.Background(), options)
	if err := c.end(err); err != nil {
		return nil, err
	}
	c.tx = ctx
	return &tx{inner: inner, conn: c}, nil
}

type tx struct {
	inner driver.Tx
	conn  *conn
}

// Commit implements driver.Tx.
func (t *tx) Commit() error { return t.finish(t.conn.tx, t.inner.Commit) }

// Rollback implements driver.Tx. It also runs after the transaction's context has ended, to keep the connection.
func (t *tx) Rollback() error {
	ctx, cancel := context.WithTimeout(context.Background(), t.conn.socket.owner.group.grace)
	defer cancel()
	return t.finish(ctx, t.inner.Rollback)
}

func (t *tx) finish(ctx context.Context, send func() error) error {
	t.conn.tx = nil
	if err := t.conn.begin(ctx); err != nil {
		_ = t.conn.socket.Close() // the transaction is still open, so the connection must not be reused
		return err
	}
	return t.conn.end(send())
}

// stmt is a prepared statement. database/sql calls only the methods with a context.
type stmt struct {
	driverStmt
	conn *conn
}

// Close implements driver.Stmt.
func (s *stmt) Close() error {
	s.conn.closedStatements = append(s.conn.closedStatements, s.driverStmt)
	return nil
}

// ExecContext implements driver.StmtExecContext.
func (s *stmt) ExecContext(ctx context.Context, args []driver.NamedValue) (driver.Result, error) {
	if err := s.conn.begin(ctx); err != nil {
		return nil, err
	}
	result, err := s.driverStmt.ExecContext(context.Background(), args)
	return result, s.conn.end(err)
}

// QueryContext implements driver.StmtQueryContext.
func (s *stmt) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	if err := s.conn.begin(ctx); err != nil {
		return nil, err
	}
	return s.conn.wrapRows(s.driverStmt.QueryContext(context.Background(), args))
}

type rows struct {
	driverRows
	conn *conn
}

// Next implements driver.Rows.
func (r *rows) Next(dest []driver.Value) error {
	err := r.driverRows.Next(dest)
	if errors.Is(err, io.EOF) && r.conn.socket.failure.Load() == nil {
		return io.EOF
	}
	return r.conn.classify(err)
}

// Close implements driver.Rows. It reads the rest of the response, which includes the outcome of the commit.
func (r *rows) Close() error { return r.conn.end(r.driverRows.Close()) }
