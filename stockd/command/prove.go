package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/verifydraw"
)

type proveCommand struct {
	ledgerFlags
	Transfer  int64    `arg:"" optional:"" help:"Print an inclusion proof for this posting (column id in an export of transfers)."`
	Between   []string `placeholder:"DAY,DAY" help:"Print a consistency proof that the second day's checkpoint extends the first day's."`
	Verify    string   `type:"path" placeholder:"FILE" help:"Verify the proof in this file. Requires --key, but no database."`
	Published string   `type:"path" placeholder:"FILE" help:"Compare the ledger with the checkpoints published in this file. Requires --key."`
	Key       string   `type:"path" placeholder:"FILE" help:"The public key (.pub file) from stockd keys closer."`
}

// proofMax is the maximum size of a Merkle proof file, in bytes. A proof has only one hash per tree level.
const proofMax = 1 << 20

// Run audits the transparency log of the accounts. Depending on the flags, it prints a Merkle inclusion or consistency
// proof, verifies such a proof, or checks the published checkpoints.
func (p *proveCommand) Run(ctx context.Context, con console) error {
	wanted := 0
	for _, w := range []bool{p.Transfer != 0, len(p.Between) > 0, p.Verify != "", p.Published != ""} {
		if w {
			wanted++
		}
	}
	switch {
	case wanted != 1:
		return failure.ByMisuse(errors.New("specify exactly one of a posting's number, --between DAY,DAY, --verify FILE " +
			"and --published FILE"))
	case (p.Verify != "" || p.Published != "") && p.Key == "":
		return failure.ByMisuse(errors.New("--verify and --published need --key, the closer's public key"))
	case p.Verify != "":
		return p.verify(con)
	}
	db, err := p.open(ctx)
	if err != nil {
		return err
	}
	defer db.Close()
	accounts := finance.New(db)
	if p.Published != "" {
		return p.published(ctx, con, accounts)
	}
	var proof *finance.Proof
	if p.Transfer != 0 {
		proof, err = accounts.Prove(ctx, p.Transfer)
	} else {
		proof, err = p.between(ctx, accounts)
	}
	if err != nil {
		return err
	}
	out := json.NewEncoder(con.out)
	out.SetIndent("", "  ")
	out.SetEscapeHTML(false)
	return out.Encode(proof)
}

func (p *proveCommand) between(ctx context.Context, accounts *finance.Service) (*finance.Proof, error) {
	if len(p.Between) != 2 {
		return nil, failure.ByMisuse(errors.New("--between needs two days, as 2026-06-01,2026-06-30"))
	}
	var days [2]time.Time
	for i, text := range p.Between {
		var err error
		if days[i], err = parseDay("--between", text); err != nil {
			return nil, err
		}
	}
	return accounts.ProveConsistency(ctx, days[0], days[1])
}

func (p *proveCommand) verify(con console) error {
	key, err := readCloserPublicKey(p.Key)
	if err != nil {
		return err
	}
	text, err := verifydraw.ReadText(p.Verify, proofMax)
	if err != nil {
		return failure.ByMisuse(err)
	}
	proof, err := finance.ReadProof(text)
	if err != nil {
		return failure.ByMisuse(fmt.Errorf("%s: %w", p.Verify, err))
	}
	c, err := proof.Verify(key)
	if err != nil {
		return err
	}
	if t := proof.Transfer; t != nil {
		fmt.Fprintf(con.out, "posting %d (%s, %s %s from %s to %s) is leaf %d of the %d that %s signed with %s\n", t.ID,
			t.Source, t.Amount, t.Currency, t.Debit, t.Credit, proof.Leaf, c.Size, c.Origin, c.Day)
		return nil
	}
	fmt.Fprintf(con.out, "the checkpoint of %s, %d postings, continues the older one: nothing before it was changed\n",
		c.Day, c.Size)
	return nil
}

func (p *proveCommand) published(ctx context.Context, con console, accounts *finance.Service) error {
	key, err := readCloserPublicKey(p.Key)
	if err != nil {
		return err
	}
	text, err := verifydraw.ReadText(p.Published, 64<<20)
	if err != nil {
		return failure.ByMisuse(err)
	}
	n, err := accounts.CheckPublished(ctx, text, key)
	if err != nil {
		return fmt.Errorf("%s: %w", p.Published, err)
	}
	fmt.Fprintf(con.out, "the ledger is what was published: %d checkpoints\n", n)
	return nil
}
