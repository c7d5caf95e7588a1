package line

import (
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

func TestLastingLoggersFollowReload(t *testing.T) {
	before := PresentLog.Load()
	t.Cleanup(func() { PresentLog.Store(before) })
	log, plain := LastingLog().With(zap.String("room", "demo")), LastingSlog().With("room", "demo")
	for range 2 {
		core, got := observer.New(zap.InfoLevel)
		PresentLog.Store(zap.New(core))
		log.Debug("too much")
		log.Info("by zap", zap.Int("n", 1))
		plain.Info("by slog", "n", 1)
		all := got.All()
		if len(all) != 2 {
			t.Fatalf("%+v", all)
		}
		for _, entry := range all {
			if fields := entry.ContextMap(); fields["room"] != "demo" || fields["n"] != int64(1) ||
				entry.LoggerName != "waiting_room" {
				t.Errorf("entry %s of logger %q has the fields %v", entry.Message, entry.LoggerName, fields)
			}
		}
	}
}
