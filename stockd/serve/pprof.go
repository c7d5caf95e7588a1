package serve

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/pprof"
)

// startPprof serves Go's runtime profiles on addr until the returned function is called. An empty addr disables it.
func startPprof(ctx context.Context, addr string, log *slog.Logger) (stop func(), err error) {
	if addr == "" {
		return func() {}, nil
	}
	l, err := Listen(ctx, addr, "pprof_addr (STOCKD_PPROF_ADDR)")
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	server := NewServer(mux)
	go server.Serve(l) //nolint:errcheck // profiling is optional, so its end does not stop the node
	log.Info("serving profiles", "url", "http://"+l.Addr().String()+"/debug/pprof/")
	return func() { _ = server.Close() }, nil
}
