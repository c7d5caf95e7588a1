package bots

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"ticketrush/test/sim/mutants"
)

// former removes what protects a sale without the filter: the room assumes that at least one in twenty called people
// comes, returned tickets go to the fastest request, and a payment may outlast its hold by its whole deadline.
var former = []mutants.Change{
	{File: "room/owner_frontier.go", Old: "showMin      = 0.0005", New: "showMin      = 0.05"},
	{File: "internal/placement/placer.go", Old: "rejection, mustWait := at.checkWaitlist(ctx, &req)",
		New: "rejection, mustWait := Result{}, false"},
	{File: "stockd/order/service.go", Old: "payGrace = 4*time.Minute + 30*time.Second", New: "payGrace = time.Hour"},
}

func hasFormer(list []adversary) bool {
	return slices.ContainsFunc(list, func(a adversary) bool { return a.former })
}

func (b *bench) formerStockd() string { return filepath.Join(b.folder, "stockd") }

// buildFormer builds the program of the earlier nodes if an adversary needs it.
func (b *bench) buildFormer(list []adversary) error {
	if !hasFormer(list) {
		return nil
	}
	fmt.Fprintln(b.options.Out, "· building nodes as they were before the filter")
	return mutants.Build(b.formerStockd(), "./stockd", former...)
}

// attackFormer restarts the nodes with the earlier program, and runs the adversaries that only harm those.
func (b *bench) attackFormer(ctx context.Context, list []adversary) error {
	if !hasFormer(list) {
		return nil
	}
	fmt.Fprintln(b.options.Out, "· restarting the nodes as they were before the filter")
	b.former.Store(true)
	for i := range b.demo.Nodes() {
		if err := b.demo.ChangeNode(ctx, i); err != nil {
			return err
		}
	}
	for _, a := range list {
		if !a.former {
			continue
		}
		fmt.Fprintf(b.options.Out, "· %s, without the filter\n", a.name)
		if err := b.attack(ctx, &a, []variant{open}); err != nil {
			return err
		}
	}
	return nil
}
