// Package demosetup locates the files that stockd demo runs, and creates its sample event.
package demosetup

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"time"

	"ticketrush/charts"
	"ticketrush/client/shop"
	"ticketrush/stockd/demo"
)

// FindExecutable returns the explicitly named path, if it is not empty. Otherwise it returns the absolute path of the
// first candidate that exists, or the first candidate unchanged if none exists.
func FindExecutable(named string, others ...string) string {
	if named != "" {
		return named
	}
	for _, path := range others {
		if abs, err := filepath.Abs(path); err == nil {
			if _, err := os.Stat(abs); err == nil {
				return abs
			}
		}
	}
	return others[0]
}

// FindCaddyfile returns the explicitly named path, if it is not empty. Otherwise it returns the absolute path of the
// first candidate that is a demo Caddyfile, recognised by its use of $HTTP_PORT, or "" if there is none.
func FindCaddyfile(named string, others ...string) string {
	if named != "" {
		return named
	}
	for _, path := range others {
		text, err := os.ReadFile(path)
		if abs, absErr := filepath.Abs(path); err == nil && absErr == nil && bytes.Contains(text, []byte("{$HTTP_PORT")) {
			return abs
		}
	}
	return ""
}

// PutArenaOnSale imports the sample arena and creates the demo's event through the API.
func PutArenaOnSale(ctx context.Context, place demo.SetupTarget) error {
	api := shop.New(shop.Options{URL: place.API, Key: place.APIKey})
	if err := addSeller(ctx, api); err != nil {
		return err
	}
	chart, err := api.ImportChart(ctx, charts.Arena, nil)
	if err != nil {
		return err
	}
	var prices []shop.Price
	for category, face := range map[string]int64{"A": 12900, "B": 8900, "C": 6400, "D": 4200} {
		for kind, face := range map[string]int64{"adult": face, "child": face / 2, "reduced": face * 3 / 4} {
			prices = append(prices, shop.Price{Category: category, Type: kind, Face: face, Fee: 350, Tax: face * 7 / 107})
		}
	}
	zone, err := time.LoadLocation("Europe/Copenhagen")
	if err != nil {
		return err
	}
	year, month, day := time.Now().In(zone).AddDate(0, 2, 0).Date()
	starts := time.Date(year, month, day, 19, 30, 0, 0, zone)
	_, err = api.CreateEvent(ctx, map[string]any{
		"slug": place.Event, "name": "Northern Lights: the last night of the tour",
		"chart": chart.ID, "venue": "Harbour Arena", "room": place.Room,
		"starts_at": starts, "ends_at": starts.Add(3 * time.Hour), "time_zone": zone.String(),
		"currency": "EUR", "types": []string{"adult", "child", "reduced"}, "prices": prices,
		"hold_ttl_s": 600, "max_hold_ttl_s": 1200, "limits": map[string]int{"tid": 6}, "open": true,
	})
	return err
}
