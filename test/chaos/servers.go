package chaos

import (
	"context"
	"errors"

	"ticketrush/internal/pgtest"
	"ticketrush/stockd/demo"
)

// database is the ledger's database on servers that the harness starts.
const database = "postgres"

// readWrite is the connection parameter that makes the driver skip standbys.
const readWrite = " target_session_attrs=read-write"

// servers are the Postgres servers of a deployment, by their current role.
type servers struct {
	primary *pgtest.Server
	standby *pgtest.Server // nil if the faults need none
	// spare replicates from the standby, and so becomes the synchronous standby after a promotion. It is nil in
	// asynchronous mode.
	spare *pgtest.Server
	name  *proxy // represents a DNS name or virtual address that the operator moves to the primary
	dsns  [nodes]string
}

// prepareServers starts the servers that the deployment needs, and makes the demo use them.
func (d *deployment) prepareServers(ctx context.Context, o *demo.Options) (err error) {
	s := &servers{}
	d.servers = s
	if s.name, err = newProxy(ctx); err != nil {
		return err
	}
	if s.primary, err = pgtest.Start(ctx); err != nil {
		return err
	}
	s.name.route(s.primary.Addr())
	byName := pgtest.DSN(database, s.name.addr())
	s.dsns = [nodes]string{byName, byName, byName}
	o.Ledger, o.NodeDSN = s.primary.DSN(database), func(node int, _ string) string { return s.dsns[node] }
	if d.needs == needMovable || d.needs == needSnapshot {
		return nil
	}
	if s.standby, err = s.primary.NewStandby(ctx, pgtest.Asynchronous); err != nil || d.needs == needTwoPrimaries {
		return err
	}
	addrs := []string{s.primary.Addr(), s.standby.Addr()}
	if d.needs == needSynchronous {
		if err := s.addSpare(ctx); err != nil {
			return err
		}
		addrs = append(addrs, s.spare.Addr())
	}
	// Each node finds the primary in a different way, so that every fault tests all three.
	s.dsns = [nodes]string{pgtest.DSN(database, addrs...) + readWrite, pgtest.DSN(database, addrs...), byName}
	return nil
}

// addSpare starts the third server, and puts all servers into strict synchronous mode.
func (s *servers) addSpare(ctx context.Context) (err error) {
	if s.spare, err = s.primary.NewStandby(ctx, pgtest.Asynchronous); err != nil {
		return err
	}
	if err := s.spare.Follow(ctx, s.standby); err != nil {
		return err
	}
	for _, server := range []*pgtest.Server{s.primary, s.standby, s.spare} {
		if err := server.SetMode(ctx, pgtest.Synchronous); err != nil {
			return err
		}
	}
	return nil
}

// promote promotes the standby and rotates the servers' roles. The old primary becomes the spare, whether or not it is
// running.
func (s *servers) promote(ctx context.Context) error {
	s.primary, s.standby, s.spare = s.standby, s.spare, s.primary
	return s.primary.Promote(ctx)
}

func (s *servers) close() error {
	if s.name != nil {
		s.name.close()
	}
	var errs []error
	for _, server := range []*pgtest.Server{s.primary, s.standby, s.spare} {
		if server != nil {
			errs = append(errs, server.Close())
		}
	}
	return errors.Join(errs...)
}
