package line

import (
	"context"
	"time"

	"ticketrush/caddymodule/internal/history"
)

// History returns the room's figures over the given span. The last point is the current state.
func (k *Room) History(span time.Duration) []history.Point { return k.history.Read(k.sample(), span) }

// recordHistory samples the room until ctx is done.
func (k *Room) recordHistory(ctx context.Context) {
	tick := time.NewTicker(history.Interval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			k.history.Add(k.sample())
		case <-ctx.Done():
			return
		}
	}
}

func (k *Room) sample() history.Sample {
	k.mu.RLock()
	defer k.mu.RUnlock()
	now, d := time.Now(), k.edge.Document()
	if d == nil || k.edge.Away(now) > ownerSilenceMax {
		return history.Sample{At: now}
	}
	s := history.Sample{At: now, Available: true, Waiting: d.Waiting, Inside: d.Inside, MaxActive: d.MaxActive,
		Rate: d.Rate, Edition: d.Edition, Granted: d.Granted}
	s.Wait, s.WaitKnown = k.edge.WaitAtEnd(now)
	return s
}
