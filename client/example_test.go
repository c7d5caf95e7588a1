package client_test

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"

	"ticketrush/client"
)

// A Client is the transport of an ordinary http.Client. It ignores the URL's host, and sends each request to a node.
func Example() {
	// This server takes the place of a cluster with one node.
	mux := http.NewServeMux()
	mux.HandleFunc("GET /internal/v1/routes", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"nodes": [{"node": "n1", "api": %q}]}`, r.Host)
	})
	mux.HandleFunc("GET /v1/events/concert", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"state": "on_sale"}`)
	})
	node := httptest.NewServer(mux)
	defer node.Close()

	transport, err := client.New(client.Config{Seeds: []string{node.URL}})
	if err != nil {
		log.Fatal(err)
	}
	transport.Start()
	defer transport.Close()

	resp, err := (&http.Client{Transport: transport}).Get("http://stockd/v1/events/concert")
	if err != nil {
		log.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(resp.StatusCode, string(body))
	// Output: 200 {"state": "on_sale"}
}
