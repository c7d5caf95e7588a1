package main

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	client "ticketrush/client/shop"
	"ticketrush/stockd/demo"
)

// room is the name of the waiting room in the Caddyfile.
const room = "drop"

// deploy starts Postgres, three nodes and an edge on this machine, with the shop behind the edge. The nodes send their
// webhooks to webhookURL.
func deploy(ctx context.Context, o demo.Options, webhookURL string) (*shop, *demo.Demo, error) {
	secret := "whsec_" + base64.StdEncoding.EncodeToString([]byte(rand.Text()))
	webhooks, err := standardwebhooks.NewWebhook(secret)
	if err != nil {
		return nil, nil, err
	}
	secrets, err := os.CreateTemp("", "webhook-secrets")
	if err != nil {
		return nil, nil, err
	}
	context.AfterFunc(ctx, func() { _ = os.Remove(secrets.Name()) })
	if _, err := fmt.Fprintf(secrets, "shop=%s\n", secret); errors.Join(err, secrets.Close()) != nil {
		return nil, nil, fmt.Errorf("cannot write %s", secrets.Name())
	}
	o.NodeSettings = func(int) map[string]string { // additions to stockd.toml
		return map[string]string{
			"external_providers":   `["` + provider + `"]`,
			"webhooks":             `["shop=` + webhookURL + `"]`,
			"webhook_secrets_file": strconv.Quote(secrets.Name()),
		}
	}
	s := &shop{records: newRecords(), webhooks: webhooks}
	var key struct{ Key string }
	o.Site, o.Room, o.Event = s.handler(), room, concert
	o.Setup = func(ctx context.Context, target demo.SetupTarget) error {
		operator := client.New(client.Options{URL: target.API, Key: target.APIKey})
		_, _, err := operator.Do(ctx, client.Call{Method: http.MethodPost, Path: "/v1/keys", Into: &key,
			Body: map[string]any{"name": "shop", "person": "the shop's backend", "roles": []string{"sell"}}})
		return errors.Join(err, createSneakers(ctx, operator), createConcert(ctx, operator))
	}
	d, err := demo.Start(ctx, o)
	if err != nil {
		return nil, nil, err
	}
	// The edge sends each call to a node that is running.
	s.api.Store(&api{url: d.URL(), key: key.Key,
		client: &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 256}}})
	return s, d, nil
}

func createSneakers(ctx context.Context, operator *client.Client) error {
	var stock []map[string]any
	for _, size := range sizes {
		stock = append(stock, map[string]any{"sku": size, "quantity": 100, "face": 13900})
	}
	_, err := operator.CreateEvent(ctx, map[string]any{"slug": sneakers, "name": "Sneaker drop", "currency": "EUR",
		"stock": stock, "room": room, "holds": "key", "limits": map[string]int{"account": 1}, "open": true})
	return err
}

func createConcert(ctx context.Context, operator *client.Client) error {
	seats := "section,row,seat,category\n"
	for i := range 60 {
		seats += fmt.Sprintf("Stalls,%d,%d,A\n", 1+i/12, 1+i%12)
	}
	chart, err := operator.ImportChart(ctx, []byte(seats), url.Values{"format": {"csv"}, "name": {"Club"}})
	if err != nil {
		return err
	}
	_, err = operator.CreateEvent(ctx, map[string]any{"slug": concert, "name": "Release concert", "currency": "EUR",
		"chart": chart.ID, "starts_at": time.Now().UTC().AddDate(0, 1, 0), "room": room, "holds": "key",
		"prices": []map[string]any{{"category": "A", "type": "adult", "face": 4500}},
		"limits": map[string]int{"account": 4}, "open": true})
	return err
}
