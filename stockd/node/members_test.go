package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"ticketrush/client"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/stockd/cluster"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
	"ticketrush/test/freeport"
)

// A live node that cannot reach the ledger is excluded, so that its partitions move to nodes that can sell. It is
// included again when it recovers.
func TestMemberWithoutLedgerIsExcluded(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	sees := func(m *member, members int) func() bool {
		return func() bool { return len(m.Status().Members) == members && len(m.routes.ids()) == members }
	}
	testkit.Until(t,
		"n0 and n1 can reach the ledger", func() bool { return g.nodes[0].trusting.Load() && g.nodes[1].trusting.Load() })
	if err := g.nodes[2].gossip.SetAway(true); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the other nodes exclude n2", func() bool { return sees(g.nodes[0], 2)() && sees(g.nodes[1], 2)() })
	if !sees(g.nodes[2], 3)() {
		t.Error("n2 excluded itself")
	}
	// If no node can reach the ledger, none is excluded, so each regains its partitions right after the outage.
	g.nodes[0].trusting.Store(false)
	g.nodes[0].updateMembers()
	if ids := g.nodes[0].routes.ids(); len(ids) != 3 {
		t.Errorf("members without the ledger = %v, want all 3", ids)
	}
	if err := g.nodes[2].gossip.SetAway(false); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t,
		"the other nodes include n2 again", func() bool { return sees(g.nodes[0], 3)() && sees(g.nodes[1], 3)() })
}

// The ledger denies a session to a node that cannot read its format, so partitions assigned to it would have no owner.
func TestMemberWithOldFormatIsExcluded(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 1)
	current := g.nodes[0]
	cfg := g.config("old", freeport.Addr(), freeport.Addr())
	gossip := cfg.cluster()
	gossip.FormatLevel = 0 // as in releases without format levels
	old, err := cluster.Start(gossip)
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	testkit.Until(t, "gossip finds the old node", func() bool { return len(current.gossip.Members()) == 2 })
	for _, step := range []struct{ level, members int }{{1, 2}, {ledger.FormatLevel, 1}} {
		if _, err := current.Ledger().SQL().Exec(`UPDATE ledger.identity SET format_level = $1`, step.level); err != nil {
			t.Fatal(err)
		}
		testkit.Until(t, "the members follow the format level", func() bool {
			return current.formatLevel.Load() == int64(step.level) && len(current.routes.ids()) == step.members
		})
	}
}

// Between HandOff and Stop, a node owns nothing but still forwards commands and reads the ledger.
func TestNodeForwardsAfterHandOff(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 2)
	e := g.putOnSale("hand-off", 4, 4, 10)
	leaving := g.nodes[1]
	var holds []stock.Command
	for segment := range 4 {
		cmd := newHold(e, stock.SegmentNo(segment+1), 1)
		g.mustDo(leaving, cmd)
		holds = append(holds, cmd)
	}
	doc := make(chan client.RoutesDocument)
	go func() {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		defer context.AfterFunc(leaving.polling, cancel)()
		version := leaving.routes.poll(ctx, "", 0).Version
		for leaving.polling.Err() == nil {
			version = leaving.routes.poll(ctx, version, time.Minute).Version
		}
		doc <- leaving.routes.poll(ctx, version, 0)
	}()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	if err := leaving.HandOff(ctx); err != nil {
		t.Fatal(err)
	}
	<-doc // HandOff ends the long poll for routes
	if reasons := leaving.Ready(); len(reasons) == 0 {
		t.Error("the node reports that it is ready")
	}
	for _, cmd := range holds {
		if leaving.Local(partOf(&cmd)) {
			t.Errorf("partition %d is still local after HandOff", partOf(&cmd))
		}
		if view, ok, err := leaving.Find(t.Context(), cmd.Hold); err != nil || !ok || view.State != stock.Held {
			t.Errorf("Find = %+v, %v, %v, want the hold", view, ok, err)
		}
		g.mustDo(leaving, releaseOf(cmd))
	}
	leaving.stop(t)
	g.reconcile()
}

// A node that has just left needs current routes to forward requests during its hand-off.
func TestLeavingNodeReceivesAnnouncements(t *testing.T) {
	t.Parallel()
	node := func(id string) client.Node { return client.Node{ID: id, API: id + ":1", Internal: id + ":2"} }
	table := newRouteTable(node("a"))
	table.setMembers([]client.Node{node("a"), node("b"), node("c")})
	if got := table.recipients(time.Now()); len(got) != 2 {
		t.Errorf("recipients = %v, want 2", got)
	}
	table.setMembers([]client.Node{node("a"), node("c")})
	if got := table.recipients(time.Now()); len(got) != 2 || got[1] != node("b") {
		t.Errorf("after b has left: %v", got)
	}
	if got := table.recipients(time.Now().Add(2 * leaverGrace)); len(got) != 1 || got[0] != node("c") {
		t.Errorf("long after b has left: %v", got)
	}
	table.setMembers([]client.Node{node("a"), node("b"), node("c")})
	if got := table.recipients(time.Now()); len(got) != 2 {
		t.Errorf("after b has rejoined: %v", got)
	}
}

// A waiting request is aborted when another node takes the partition, but not when the same node reclaims it.
func TestWaitEndsWhenAnotherNodeOwns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		node := func(id string) client.Node { return client.Node{ID: id, API: id + ":1", Internal: id + ":2"} }
		table := newRouteTable(node("a"))
		overtaken := make(chan struct{})
		go table.watch(t.Context(), 7, "a", func() { close(overtaken) })
		for epoch, id := range map[int64]string{1: "a", 2: "a"} {
			table.setOwner(node(id), []owner.PartEpoch{{Part: 7, Epoch: epoch}})
		}
		synctest.Wait()
		select {
		case <-overtaken:
			t.Error("the watch fired for a claim by the same node")
		default:
		}
		table.setOwner(node("b"), []owner.PartEpoch{{Part: 7, Epoch: 3}})
		<-overtaken
	})
}
