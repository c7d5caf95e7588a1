package chaos

import (
	"context"
	"time"

	"ticketrush/client/shop"
)

// cutWait limits how long a planned connection reset waits for a flush to interrupt.
const cutWait = 2 * time.Second

// cutOffsets returns the byte offsets at which cutBytes resets a connection: the first and the last few of a message.
// The edge parameter is the number at each end. Negative offsets count from the message's end.
func cutOffsets(edge int) (steps []int) {
	for n := range edge {
		steps = append(steps, n)
	}
	for n := 1; n <= edge; n++ {
		steps = append(steps, -n)
	}
	return steps
}

// cutBytes is a fault that resets the database connection in the middle of a flush, once at each offset from
// cutOffsets. A reset in the request keeps the flush from reaching Postgres; a reset in the response hides a commit
// from the node. The fault uses whichever batches the load produces. The repetitions share the offsets.
func cutBytes(ctx context.Context, d *deployment) (time.Duration, error) {
	for _, w := range []direction{toClient, toServer} {
		for i, n := range cutOffsets(cutEdge) {
			if i%d.repeat != d.round%d.repeat {
				continue
			}
			p := d.proxies[i/d.repeat%len(d.proxies)]
			timer := time.NewTimer(cutWait)
			select {
			case <-p.cutNext(w, n):
				d.tally.note("cut")
			case <-timer.C:
				p.disarm()
				d.tally.note("cut that met no flush")
			case <-ctx.Done():
				timer.Stop()
				return 0, context.Cause(ctx)
			}
			timer.Stop()
			if err := awaitFlushes(ctx, p); err != nil {
				return 0, err
			}
		}
	}
	return 0, nil
}

// awaitFlushes waits, for at most cutWait, until a node has resent the interrupted batch and flushed new ones. A
// connection reset makes the node reopen all its connections, and the fault should measure one reset, not a chain of
// them.
func awaitFlushes(ctx context.Context, p *proxy) error {
	const flushes = 3
	for goal, begin := p.flushes.Load()+flushes, time.Now(); p.flushes.Load() < goal && time.Since(begin) < cutWait; {
		if err := shop.Sleep(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// cutEdge is the number of offsets that are tested at each end of a message.
const cutEdge = 64
