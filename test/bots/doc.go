// Package bots runs simulated bot attacks against a local deployment and measures the harm to legitimate visitors,
// called fans.
//
//	adversary, fans ──► two Caddys ──► node 1..3 ──► Postgres     all on this machine, started by package demo
//
// Each adversary attacks one waiting room with the bot filter and one without. Its metric must stay within a bound with
// the filter, and violate that bound without it. Clients use distinct addresses in 127.0.0.0/8, so the edges see as
// many networks as in a real sale.
package bots
