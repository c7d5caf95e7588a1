package line

import (
	"log/slog"
	"slices"
	"sync/atomic"

	"go.uber.org/zap"
	"go.uber.org/zap/exp/zapslog"
	"go.uber.org/zap/zapcore"
)

// PresentLog is the current configuration's logger. Caddy closes the log files of earlier configurations.
var PresentLog atomic.Pointer[zap.Logger]

// currentCore is a zapcore.Core that forwards to PresentLog.
type currentCore struct{ fields []zap.Field }

// LastingLog returns a logger that stays valid across configuration reloads.
func LastingLog() *zap.Logger { return zap.New(currentCore{}) }

// LastingSlog is like LastingLog, for packages that use log/slog.
func LastingSlog() *slog.Logger {
	return slog.New(zapslog.NewHandler(currentCore{}, zapslog.AddStacktraceAt(slog.Level(127)))) // disables stack traces
}

func (currentCore) core() zapcore.Core {
	if log := PresentLog.Load(); log != nil {
		return log.Core()
	}
	return zapcore.NewNopCore()
}

func (f currentCore) Enabled(level zapcore.Level) bool { return f.core().Enabled(level) }

func (f currentCore) With(fields []zap.Field) zapcore.Core {
	return currentCore{append(slices.Clip(f.fields), fields...)}
}

func (f currentCore) Check(e zapcore.Entry, to *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if !f.Enabled(e.Level) {
		return to
	}
	return to.AddCore(e, f)
}

func (f currentCore) Write(e zapcore.Entry, fields []zap.Field) error {
	e.LoggerName = "waiting_room"
	if to := f.core().Check(e, nil); to != nil {
		to.Write(append(slices.Clip(f.fields), fields...)...)
	}
	return nil
}

func (f currentCore) Sync() error { return f.core().Sync() }
