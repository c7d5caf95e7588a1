package api

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"ticketrush/stockd/internal/rest"
)

type healthDoc struct {
	Status  string   `json:"status"`
	Node    string   `json:"node,omitempty"`
	Reasons []string `json:"reasons,omitempty"`
	Warning string   `json:"warning,omitempty"`
}

func (s *server) getHealth(w http.ResponseWriter, _ *http.Request) error {
	return rest.WriteJSON(w, http.StatusOK, healthDoc{Status: "ok", Node: s.Node.ID()})
}

func (s *server) getReady(w http.ResponseWriter, _ *http.Request) error {
	reasons := s.Node.Ready()
	if len(reasons) == 0 {
		ready := healthDoc{Status: "ok", Node: s.Node.ID()}
		if n, ok := s.Node.(interface{ JoinWarning() string }); ok {
			ready.Warning = n.JoinWarning()
		}
		return rest.WriteJSON(w, http.StatusOK, ready)
	}
	w.Header().Set("Retry-After", "1")
	return rest.WriteJSON(w, http.StatusServiceUnavailable,
		healthDoc{Status: "not_ready", Node: s.Node.ID(), Reasons: reasons})
}

func (s *server) getMetrics(w http.ResponseWriter, r *http.Request) error {
	promhttp.HandlerFor(s.Registry, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	return nil
}

func (s *server) getContract(w http.ResponseWriter, r *http.Request) error {
	w.Header().Set("Cache-Control", "public, max-age=60")
	document, tag := Contract, contractTag
	if variant := r.URL.Query().Get("variant"); variant == "typescript" {
		document, tag = typeScriptContract()
	} else if variant != "" {
		rest.Warn(w, "An unknown variant is ignored. The only variant is typescript.")
	}
	if rest.NotModified(w, r, tag) {
		return nil
	}
	w.Header().Set("Content-Type", "application/yaml")
	w.Write(document)
	return nil
}

var contractTag = rest.EntityTag(Contract)

func (s *server) getAdminStatus(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeOps)
	if err != nil {
		return err
	}
	status, err := s.Status(r.Context(), key.Organiser)
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, status)
}
