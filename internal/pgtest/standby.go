package pgtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// Mode is a replication mode.
type Mode int

const (
	// Asynchronous commits do not wait for a standby.
	Asynchronous Mode = iota
	// Synchronous commits wait for any one standby, indefinitely if there is none.
	Synchronous
)

// NewStandby copies the primary s with pg_basebackup, starts the copy as its streaming standby, and sets the mode of s.
// The standby's own mode, which applies once it is promoted, is Asynchronous.
func (s *Server) NewStandby(ctx context.Context, mode Mode) (*Server, error) {
	standby, err := start(ctx, func(dir string) error { return s.copyForStandby(ctx, dir) })
	if err != nil {
		return nil, err
	}
	if err = standby.SetMode(ctx, Asynchronous); err == nil {
		err = standby.Follow(ctx, s)
	}
	if err == nil {
		err = s.SetMode(ctx, mode)
	}
	if err != nil {
		return nil, errors.Join(err, standby.Close())
	}
	return standby, nil
}

func (s *Server) copyForStandby(ctx context.Context, dir string) error {
	if err := s.Backup(ctx, dir); err != nil {
		return err
	}
	return os.Rename(filepath.Join(dir, "data", "recovery.signal"), filepath.Join(dir, "data", "standby.signal"))
}

// Rebuild crashes s, replaces its data and settings with a copy of the primary's, and restarts it at the same address
// as a standby. It then replicates from the upstream server, which is the primary or one of its standbys.
func (s *Server) Rebuild(ctx context.Context, primary, upstream *Server) error {
	if err := s.Crash(); err != nil {
		return err
	}
	if err := os.RemoveAll(s.Dir()); err != nil {
		return err
	}
	if err := primary.copyForStandby(ctx, s.Dir()); err != nil {
		return err
	}
	if err := s.Resume(ctx); err != nil {
		return err
	}
	return s.Follow(ctx, upstream)
}

// SetMode sets whether the server's commits wait for a standby. On a standby it takes effect at promotion.
func (s *Server) SetMode(ctx context.Context, mode Mode) error {
	names := ""
	if mode == Synchronous {
		names = "*"
	}
	if err := s.set(ctx, "synchronous_standby_names", names); err != nil {
		return err
	}
	// Commits wait only after the checkpointer has reloaded the setting, which it does before its next checkpoint.
	return s.Exec(ctx, "postgres", "CHECKPOINT")
}

// Follow makes the standby s replicate from primary, and waits until it is streaming. It also undoes StopReplication.
func (s *Server) Follow(ctx context.Context, primary *Server) error {
	if err := s.set(ctx, "primary_conninfo", DSN("postgres", primary.addr)+" application_name="+s.addr); err != nil {
		return err
	}
	return primary.Await(ctx,
		"SELECT EXISTS (SELECT FROM pg_stat_replication WHERE application_name = $1 AND state = 'streaming')", s.addr)
}

// StopReplication disconnects the standby s from its primary. An asynchronous primary continues without it; on a
// synchronous primary without another standby, commits block.
func (s *Server) StopReplication(ctx context.Context) error {
	if err := s.set(ctx, "primary_conninfo", ""); err != nil {
		return err
	}
	return s.Await(ctx, "SELECT NOT EXISTS (SELECT FROM pg_stat_wal_receiver)")
}

// CatchUp waits until the standby s has replayed everything that primary has committed so far.
func (s *Server) CatchUp(ctx context.Context, primary *Server) error {
	var lsn string
	if err := primary.queryValue(ctx, &lsn, "SELECT pg_current_wal_flush_lsn()"); err != nil {
		return err
	}
	return s.Await(ctx, "SELECT pg_last_wal_replay_lsn() >= $1::pg_lsn", lsn)
}

// Promote turns the standby s into a primary on a new timeline. It does not stop the old primary.
func (s *Server) Promote(ctx context.Context) error {
	if err := s.Exec(ctx, "postgres", "SELECT pg_promote(wait => false)"); err != nil {
		return fmt.Errorf("promote %s: %w", s.addr, err)
	}
	return s.Await(ctx, "SELECT NOT pg_is_in_recovery()")
}

// ResumeAsStandby starts a former primary as a standby that follows no server yet; call Follow next. The server must
// have been shut down with Stop while its successor was streaming, or their histories diverge.
func (s *Server) ResumeAsStandby(ctx context.Context) error {
	// Postgres opens the file for writing, and may run as another user. The data directory is private.
	signal := filepath.Join(s.dataDir(), "standby.signal")
	if err := errors.Join(os.WriteFile(signal, nil, 0o600), os.Chmod(signal, 0o666)); err != nil {
		return err
	}
	return s.Resume(ctx)
}
