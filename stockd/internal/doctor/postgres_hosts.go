package doctor

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/lib/pq"

	"ticketrush/internal/pgconn"
)

// checkPostgresHosts connects to each server in the connection string, where a node uses only the primary.
func (e *examination) checkPostgresHosts(ctx context.Context) {
	config, err := pq.NewConfig(e.secrets.DSN)
	if err != nil {
		return // checkLedger reports it
	}
	hosts := slices.Insert(config.Multi, 0,
		pq.ConfigMultihost{Host: config.Host, Hostaddr: config.Hostaddr, Port: config.Port})
	if config.SSLMode == pq.SSLModeDisable && slices.ContainsFunc(hosts, isRemote) {
		e.add(levelWarning, "certificates", configSubject,
			"sslmode=disable sends orders to another machine without encryption.",
			"Enable TLS in Postgres, and set sslmode=verify-full in the connection string.")
	}
	if len(hosts) == 1 {
		return
	}
	var probes sync.WaitGroup
	var mu sync.Mutex
	primaries := map[pgconn.Server]string{} // two addresses may lead to one server
	for _, host := range hosts {
		probes.Go(func() {
			one := config.Clone()
			one.Host, one.Hostaddr, one.Port, one.Multi = host.Host, host.Hostaddr, host.Port, nil
			name := fmt.Sprintf("%s:%d", host.Host, host.Port)
			switch server, err := e.identifyPrimary(ctx, one); {
			case err == nil:
				mu.Lock()
				defer mu.Unlock()
				primaries[server] = name
			case !errors.Is(err, pgconn.ErrStandby):
				e.add(levelUnreachable, "replication", "Postgres at "+name, err.Error(),
					"Start that server and let it accept the nodes, or remove it from the connection string.")
			}
		})
	}
	probes.Wait()
	if len(primaries) < 2 {
		return
	}
	for _, name := range primaries {
		e.add(levelError, "replication", "Postgres at "+name, "Several servers are primaries, so seats can be sold twice.",
			"Stop all but one, and rebuild the others as standbys (docs/operate/high-availability.md).")
	}
}

// identifyPrimary returns the identity of one server, or pgconn.ErrStandby.
func (e *examination) identifyPrimary(ctx context.Context, config pq.Config) (pgconn.Server, error) {
	ctx, cancel := context.WithTimeout(ctx, e.Timeout)
	defer cancel()
	group := pgconn.NewGroup()
	pool := group.Open(pgconn.Options{Config: config}, 1)
	defer pool.Close()
	err := pool.PingContext(ctx)
	return group.State().Server, err
}

// isRemote reports whether a host is neither a socket directory nor a loopback address.
func isRemote(host pq.ConfigMultihost) bool {
	if host.Hostaddr.IsValid() {
		return !host.Hostaddr.IsLoopback()
	}
	if ip, err := netip.ParseAddr(host.Host); err == nil {
		return !ip.IsLoopback()
	}
	return host.Host != "localhost" && !strings.HasPrefix(host.Host, "/") && !strings.HasPrefix(host.Host, "@")
}
