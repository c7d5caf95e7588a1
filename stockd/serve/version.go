package serve

import "runtime/debug"

// built is the output of scripts/version.sh, set at link time.
var built string

// Version returns the tag, or the commit and its time, that this program was built from, followed by the Go version.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	text := built
	if text == "" {
		text = info.Main.Version
	}
	if text == "" || text == "(devel)" {
		text = "(devel, built without git)"
	}
	return text + " " + info.GoVersion
}
