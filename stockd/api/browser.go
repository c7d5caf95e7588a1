package api

import (
	"net/http"

	"ticketrush/internal/cors"
	"ticketrush/stockd/web/site"
)

// withCORS lets pages on the configured origins call [cors.Operations].
func (s *server) withCORS(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if w = cors.HandleAPI(s.Origins, w, r); w != nil {
			next.ServeHTTP(w, r)
		}
	})
}

func getMapElement(w http.ResponseWriter, r *http.Request) error {
	site.ServeMapElement(w, r)
	return nil
}
