package serve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"syscall"
	"time"

	"ticketrush/stockd/command/failure"
)

// Listen listens on a TCP address. The setting parameter names the setting or flag that supplied the address, so that
// errors can tell the user what to change.
func Listen(ctx context.Context, addr, setting string) (net.Listener, error) {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", addr)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil, failure.ByAbsence(fmt.Errorf("%s: %s is already in use; stop the other process (see ss -ltnp), or "+
			"change %s", setting, addr, setting))
	case errors.Is(err, syscall.EACCES):
		return nil, failure.ByAbsence(fmt.Errorf("%s: no permission to listen on %s; change %s to a port above 1023",
			setting, addr, setting))
	case err != nil:
		return nil, failure.ByAbsence(fmt.Errorf("%s: listen on %s: %w; change %s to an address of this machine",
			setting, addr, err, setting))
	}
	return l, nil
}

// NewServer returns an HTTP server with stockd's standard timeouts and header limit. It has no write timeout, because
// streams are long-lived.
func NewServer(h http.Handler) *http.Server {
	return &http.Server{Handler: h, ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout: 90 * time.Second, MaxHeaderBytes: 16 << 10}
}

// HTTP serves h on l until ctx is cancelled, then gives in-flight requests five seconds to finish.
func HTTP(ctx context.Context, l net.Listener, h http.Handler) error {
	server := NewServer(h)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		<-ctx.Done()
		grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		if server.Shutdown(grace) != nil {
			_ = server.Close()
		}
	}()
	err := server.Serve(l)
	if !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve %s: %w", l.Addr(), err)
	}
	<-stopped
	return nil
}
