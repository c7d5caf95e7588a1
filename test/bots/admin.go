package bots

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"ticketrush/client/shop"
)

// operate sends an action, such as pause, to the room's admin API.
func (s *scenario) operate(ctx context.Context, action string) error {
	_, _, err := s.demo.Caddy().Do(ctx, shop.Call{Method: http.MethodPost,
		Path: "/waiting_room/rooms/" + s.room + "/" + action, Body: map[string]string{"reason": "make bots"}})
	return err
}

// metric scrapes /metrics and sums the samples whose line starts with prefix and contains all labels.
func metric(ctx context.Context, c *shop.Client, prefix string, labels ...string) (total float64, err error) {
	var text []byte
	if _, _, err := c.Do(ctx, shop.Call{Method: http.MethodGet, Path: "/metrics", Into: &text}); err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		lacks := func(label string) bool { return !strings.Contains(line, label) }
		if !strings.HasPrefix(line, prefix) || slices.ContainsFunc(labels, lacks) {
			continue
		}
		value, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndex(line, " "):]), 64)
		if err != nil {
			return 0, fmt.Errorf("metric %q: %w", line, err)
		}
		total += value
	}
	return total, nil
}
