package caddymodule

import (
	"bytes"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pb33f/libopenapi"
	validator "github.com/pb33f/libopenapi-validator"
	"github.com/pb33f/libopenapi-validator/config"
	v3 "github.com/pb33f/libopenapi/datamodel/high/v3"

	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/roomevents"
	"ticketrush/internal/testkit/contracttest"
	"ticketrush/room"
)

const roomPath = "/.wr/v1/{room}/"

func loadContract(t *testing.T) (*libopenapi.DocumentModel[v3.Document], validator.Validator) {
	t.Helper()
	doc, err := libopenapi.NewDocument(contract)
	if err != nil {
		t.Fatal(err)
	}
	model, err := doc.BuildV3Model()
	if err != nil {
		t.Fatal(err)
	}
	v, errs := validator.NewValidator(doc, config.WithoutSecurityValidation(), config.WithFormatAssertions())
	if len(errs) > 0 {
		t.Fatal(errs)
	}
	return model, v
}

// documentedRoutes returns the operations of the contract, such as "POST join".
func documentedRoutes(model *libopenapi.DocumentModel[v3.Document]) (routes []string) {
	for path, item := range model.Model.Paths.PathItems.FromOldest() {
		for method := range item.GetOperations().KeysFromOldest() {
			routes = append(routes, strings.ToUpper(method)+" "+strings.TrimPrefix(path, roomPath))
		}
	}
	slices.Sort(routes)
	return routes
}

func TestContractIsValidAndHasAllRoutes(t *testing.T) {
	t.Parallel()
	model, v := loadContract(t)
	_, errs := v.ValidateDocument()
	for _, e := range errs {
		t.Error(e.Message, e.Reason, e.SchemaValidationErrors)
	}
	var doc any
	if err := model.Index.GetRootNode().Decode(&doc); err != nil {
		t.Fatal(err)
	}
	for _, hazard := range contracttest.FindGeneratorHazards(doc) {
		t.Error(hazard)
	}
	// ServeHTTP, serveEndpoint and serveLog dispatch these without a table.
	served := []string{"GET check", "GET wait", "GET health", "GET enter", "GET assets/{file}", "GET log/key",
		"GET log/checkpoint", "GET log/tile/{tile}"}
	for method, endpoints := range map[string]map[string]endpoint{"GET": getEndpoints, "POST": postEndpoints} {
		for name := range endpoints {
			served = append(served, method+" "+name)
		}
	}
	slices.Sort(served)
	if documented := documentedRoutes(model); !slices.Equal(documented, served) {
		t.Errorf("documented: %q\nserved: %q", documented, served)
	}
}

// Some fields occur only in rare states, which TestContractDescribesRealTraffic does not reach.
func TestContractHasAllFields(t *testing.T) {
	t.Parallel()
	model, _ := loadContract(t)
	for schemas, value := range map[string]any{
		"Place": placeJSON{}, "Waiting": queuedJSON{}, "Settle": settleJSON{}, "Pass": passJSON{}, "Offer": offerJSON{},
		"VerifiedPass": verifiedJSON{}, "Health": healthJSON{}, "Stock": roomevents.Stock{},
		"Problem":  problem.Document{},
		"Frontier": room.Document{}, "JoinRequest ClaimRequest RenewRequest VerifyRequest": input{},
	} {
		known := []string{"", "-"}
		for name := range strings.FieldsSeq(schemas) {
			known = slices.AppendSeq(known, model.Model.Components.Schemas.GetOrZero(name).Schema().Properties.KeysFromOldest())
		}
		for field := range reflect.TypeOf(value).Fields() {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); !slices.Contains(known, name) {
				t.Errorf("%s lacks the field %s", schemas, name)
			}
		}
	}
}

// contractTransport validates every response, and every request that succeeds.
type contractTransport struct {
	t         *testing.T
	validator validator.Validator
	succeeded map[string]bool // by route
}

func (c contractTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := visitorTransport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	var body []byte
	if resp.Header.Get("Content-Type") == "text/event-stream" {
		body = make([]byte, len("id: "))
		_, err = io.ReadFull(resp.Body, body)
	} else {
		body, err = io.ReadAll(resp.Body)
	}
	resp.Body.Close()
	if err != nil {
		return nil, err
	}
	sent := r.Clone(r.Context())
	if sent.Body, err = r.GetBody(); err != nil {
		return nil, err
	}
	name := strings.TrimPrefix(r.URL.Path, "/.wr/v1/demo/")
	for prefix, parameter := range map[string]string{"assets/": "{file}", "log/tile/": "{tile}"} {
		if strings.HasPrefix(name, prefix) { // the validator cannot match a parameter that contains slashes
			name, sent.URL.Path = prefix+parameter, "/.wr/v1/demo/"+prefix+"x"
		}
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	_, errs := c.validator.ValidateHttpResponse(sent, resp)
	if resp.StatusCode < http.StatusBadRequest {
		c.succeeded[r.Method+" "+name] = true
		_, more := c.validator.ValidateHttpRequest(sent)
		errs = append(errs, more...)
	}
	for _, e := range errs {
		c.t.Errorf("%s %s: %s: %s %v\n%.2000s", r.Method, r.URL, e.Message, e.Reason, e.SchemaValidationErrors, body)
	}
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

func TestContractDescribesRealTraffic(t *testing.T) {
	t.Parallel()
	const base, proxies = "/.wr/v1/demo/", "servers {\ntrusted_proxies static 127.0.0.1/32\n}"
	e := newChildEdge(t)
	model, v := loadContract(t)
	transport := contractTransport{t, v, map[string]bool{}}
	newFan := func() *fan {
		f := e.fan()
		f.client.Transport = transport
		return f
	}
	expect := func(status int, a response) response {
		t.Helper()
		if a.StatusCode != status {
			t.Fatalf("%s: status %d, want %d: %.300s", a.Request.URL, a.StatusCode, status, a.text)
		}
		return a
	}
	e.mustLoad(proxies, withOpening(shop, time.Hour))
	laptop, phone, stranger := newFan(), newFan(), newFan()
	expect(200, laptop.do("POST", base+"join", `{"nonce":"0123456789abcdefghijkl"}`, "Wr-Include", "frontier"))
	expect(202, laptop.claim())
	expect(404, laptop.get(base+"receipt"))
	expect(200, laptop.get(base+"frontier"))
	expect(401, stranger.get(base+"place"))
	expect(400, stranger.do("POST", base+"join", `{"nonce":"short"}`))
	expect(403, stranger.do("POST", base+"join", "{}", "Sec-Fetch-Site", "cross-site"))
	code := expect(200, laptop.do("POST", base+"offer", `{"return":"/buy/"}`)).json(t)["code"].(string)
	expect(200, phone.do("POST", base+"handover", `{"code":"`+code+`"}`))

	e.mustLoad(proxies, withOpening(shop, 0))
	pass := phone.enter()["pass"].(string)
	expect(200, stranger.do("POST", base+"verify", `{"pass":"`+pass+`"}`))
	expect(200, phone.do("POST", base+"renew", `{"more_time":false}`))
	for _, name := range []string{"place", "receipt", "frontier", "frontier/stream", "stock", "health?owner=optional",
		"log/draw", "log/key", "log/checkpoint", "log/tile/entries/000.p/1", "assets/page.css"} {
		expect(200, phone.get(base+name))
	}
	served := expect(200, phone.get(base+"openapi.yaml"))
	if served.text != string(contract) {
		t.Error("the edge serves another document")
	}
	expect(304, phone.do("GET", base+"openapi.yaml", "", "If-None-Match", served.Header.Get("Etag")))
	expect(202, stranger.navigate(base+"page"))
	expect(307, phone.get(base+"enter?return=/buy/"))
	expect(204, phone.do("GET", base+"check", "", "X-Forwarded-Uri", "/buy/"))
	expect(307, phone.do("GET", base+"wait", "", "X-Forwarded-Uri", "/buy/"))
	expect(401, stranger.do("GET", base+"check", "", "X-Forwarded-Uri", "/buy/"))
	expect(204, phone.do("POST", base+"leave", ""))
	for _, route := range documentedRoutes(model) {
		if !transport.succeeded[route] {
			t.Errorf("no request for %s succeeded", route)
		}
	}
}
