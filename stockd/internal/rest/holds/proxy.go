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

// proxy hands reads on to the node that merges an event's availability.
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

// atEventNode answers a read where the event's changes come together. When that node cannot be reached, what is known
// here has to do.
func (s *Server) atEventNode(w http.ResponseWriter, r *http.Request, ev *rest.Event, here func() error) error {
	owner, self := s.Node.EventNode(ev.Number)
	if self || owner.APIAddr == "" || r.Header.Get("X-Stockd-Hop") != "" {
		return here()
	}
	failed := false
	reverse := &httputil.ReverseProxy{
		Transport:     s.proxy.transport,
		FlushInterval: -1, // streams
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetURL(&url.URL{Scheme: "http", Host: owner.APIAddr})
			p.Out.Host = p.In.Host
			p.Out.Header.Set("X-Stockd-Hop", "1")
			s.setForwardedHeaders(p)
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, err error) {
			failed = true
			s.Log.Debug("event node did not answer", "addr", owner.APIAddr, "error", err)
		},
	}
	reverse.ServeHTTP(w, r)
	if failed && r.Context().Err() == nil {
		return here()
	}
	return nil
}

// setForwardedHeaders passes the address and the id of the visitor on to the other node.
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
