package bots

import (
	"context"
	"fmt"
	"net/http"

	"ticketrush/client/shop"
)

// These adversaries use one pass, but send a different account or document number with each hold. In the unfiltered
// variant, the per-visitor limit is too high to matter or is disabled.
//
// The metric is the number of tickets held with the pass.
var (
	accountSwitcher = adversary{
		name: "pass-accounts", about: "tickets that one pass holds with many accounts, at a limit of 4 per account",
		bound: atMost(4), capacity: switchedTickets,
		limits: map[variant]any{filtered: map[string]int{"account": 4},
			unfiltered: map[string]int{"account": 4, "tid": 100}},
		variantOptions: map[variant]string{filtered: optionalAccounts, unfiltered: optionalAccounts},
		run: func(ctx context.Context, s *scenario) (float64, error) {
			return s.switchIdentities(ctx, func(i int) (account string, buyer any) {
				if i%4 == 1 {
					return "", nil // signed out
				}
				return accountToken(fmt.Sprintf("%s-%d", s.room, i), "2020-01-01"), nil
			})
		},
	}
	documentSwitcher = adversary{
		name: "pass-documents", about: "tickets that one pass holds with invented numbers, at a limit of 1 per document",
		bound: atMost(8), capacity: switchedTickets,
		limits: map[variant]any{filtered: map[string]int{"document": 1}, unfiltered: map[string]int{"document": 1, "tid": 0}},
		run: func(ctx context.Context, s *scenario) (float64, error) {
			return s.switchIdentities(ctx, func(i int) (account string, buyer any) {
				return "", map[string][]string{"documents": {fmt.Sprintf("X%07d", i)}}
			})
		},
	}
)

const (
	switchedTickets  = 40
	optionalAccounts = "accounts {folder}/" + accountKeys
)

// switchIdentities tries to hold every ticket with one pass. The identity callback supplies the account token and buyer
// of each request. The result is the number of tickets held.
func (s *scenario) switchIdentities(ctx context.Context, identity func(i int) (string, any)) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, scenarioTimeout)
	defer cancel()
	v := s.visitor(s.network(), 0)
	if err := s.enter(ctx, v); err != nil {
		return 0, err
	}
	held := 0
	for i := range switchedTickets {
		call := shop.Call{Method: http.MethodPost, Path: shop.EventPath(s.room) + "/holds"}
		body := map[string]any{"items": oneTicket.Items}
		account, buyer := identity(i)
		if account != "" {
			call.Header = map[string]string{"X-Account-Token": account}
		}
		if buyer != nil {
			body["buyer"] = buyer
		}
		call.Body = body
		switch _, _, err := v.Do(ctx, call); {
		case err == nil:
			held++
		case !shop.Is(err, "limit-reached"):
			return 0, err
		}
	}
	return float64(held), nil
}
