package bots

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"ticketrush/test/sim/mutants"
)

// baselineChanges are source patches that remove the defences that no option disables:
//   - The room assumes that at least 1 in 20 called visitors shows up.
//   - Returned tickets go to the fastest request.
//   - A payment may outlast its hold by the whole payment deadline.
//
// The Old field of each must match the product's source exactly.
var baselineChanges = []mutants.Change{
	{File: "room/owner_frontier.go", Old: "showMin       = 0.0005", New: "showMin       = 0.05"},
	{File: "internal/placement/placer.go", Old: "rejection, mustWait := at.checkWaitlist(ctx, &req)",
		New: "rejection, mustWait := Result{}, false"},
	{File: "stockd/order/service.go", Old: "payGrace = 4*time.Minute + 30*time.Second", New: "payGrace = time.Hour"},
}

func needsBaseline(list []adversary) bool {
	return slices.ContainsFunc(list, func(a adversary) bool { return a.needsBaseline })
}

func (b *bench) baselineStockd() string { return filepath.Join(b.dir, "stockd") }

// buildBaseline builds a stockd binary with bot defences patched out (see baselineChanges), if any attack in list needs
// it for comparison.
func (b *bench) buildBaseline(list []adversary) error {
	if !needsBaseline(list) {
		return nil
	}
	fmt.Fprintln(b.options.Out, "· building baseline nodes without bot defences")
	return mutants.Build(b.baselineStockd(), "./stockd", baselineChanges...)
}

// attackBaseline measures attacks against an undefended deployment. It restarts the nodes with the baseline binary,
// which has bot defences patched out, and runs the unfiltered variant of each attack that needs that binary.
func (b *bench) attackBaseline(ctx context.Context, list []adversary) error {
	if !needsBaseline(list) {
		return nil
	}
	fmt.Fprintln(b.options.Out, "· restarting the nodes without bot defences")
	b.useBaseline.Store(true)
	for i := range b.demo.Nodes() {
		if err := b.demo.ChangeNode(ctx, i); err != nil {
			return err
		}
	}
	for _, a := range list {
		if !a.needsBaseline {
			continue
		}
		fmt.Fprintf(b.options.Out, "· %s, without the filter\n", a.name)
		if err := b.attack(ctx, &a, []variant{unfiltered}); err != nil {
			return err
		}
	}
	return nil
}
