package holds

import (
	"context"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"time"

	"ticketrush/pass"
	"ticketrush/stockd/internal/rest"
)

// proxy forwards availability requests to the node that aggregates an event's availability.
type proxy struct {
	transport *http.Transport
}

func newProxy(dial func(ctx context.Context, network, addr string) (net.Conn, error)) *proxy {
	return &proxy{transport: &http.Transport{
		DialContext:           dial,
		MaxIdleConnsPerHost:   64,
		IdleConnTimeout:       90 * time.Second,
		ResponseHeaderTimeout: 2 * time.Second,
	}}
}

// atEventNode proxies a read to the node that aggregates the event's availability. It calls the local function instead
// if this node is the aggregator, if the request was already forwarded, or if the aggregator is unreachable.
func (s *Server) atEventNode(w http.ResponseWriter, r *http.Request, ev *rest.Event, local func() error) error {
	owner, self := s.Node.EventNode(ev.Number)
	if self || owner.APIAddr == "" || r.Header.Get("X-Stockd-Hop") != "" {
		return local()
	}
	failed := false
	reverse := &httputil.ReverseProxy{
		Transport:     s.proxy.transport,
		FlushInterval: -1, // flush immediately, for streams
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetURL(&url.URL{Scheme: "http", Host: owner.APIAddr})
			p.Out.Host = p.In.Host
			p.Out.Header.Set("X-Stockd-Hop", "1")
			s.setForwardedHeaders(p)
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) {
			failed = true
			s.Log.Debug("request to event node failed", "addr", owner.APIAddr, "error", err)
		},
	}
	reverse.ServeHTTP(w, r)
	if failed && r.Context().Err() == nil {
		return local()
	}
	return nil
}

// setForwardedHeaders sets and signs the headers that pass the visitor's address and ID to the other node.
func (s *Server) setForwardedHeaders(p *httputil.ProxyRequest) {
	p.Out.Header.Set("X-Forwarded-For", s.ClientIP(p.In))
	p.Out.Header.Set("X-Forwarded-Proto", "http")
	if s.IsSecure(p.In) {
		p.Out.Header.Set("X-Forwarded-Proto", "https")
	}
	if _, trusted := s.TrustedPeer(p.In); !trusted {
		p.Out.Header.Del("X-Wr-Tid")
	}
	pass.Vouch(s.InternalKey, p.Out.Header, s.Now())
}
