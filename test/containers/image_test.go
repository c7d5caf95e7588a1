//go:build deploy

package containers

import (
	"os/exec"
	"path"
	"regexp"
	"strings"
	"testing"
)

// image is a stage of deploy/Containerfile, with the programs in bin/.
type image struct {
	files           []mount
	owners          map[string]string // empty directory → user:group
	env             []string
	user            string
	entrypoint, cmd []string
}

// loadImage interprets the stage that a reference such as registry/ticketrush-caddy:tag is built from.
func loadImage(t *testing.T, reference string) image {
	t.Helper()
	name, _, _ := strings.Cut(path.Base(reference), ":")
	_, stage, found := strings.Cut(readFile(t, projectFile("deploy/Containerfile")),
		"FROM scratch AS "+strings.TrimPrefix(name, "ticketrush-")+"\n")
	if !found {
		t.Fatalf("the Containerfile has no stage for the image %s", reference)
	}
	img := image{owners: map[string]string{}}
	for line := range strings.Lines(stage) {
		instruction, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		args := strings.Fields(rest)
		switch instruction {
		case "FROM":
			return img
		case "COPY":
			if owner, ok := strings.CutPrefix(args[0], "--chown="); ok {
				img.owners[args[2]] = owner
			} else {
				img.files = append(img.files, programFiles(t, args[0], args[1])...)
			}
		case "ENV":
			img.env = append(img.env, args...)
		case "USER":
			img.user = rest
		case "ENTRYPOINT":
			img.entrypoint = decode[[]string](t, rest)
		case "CMD":
			img.cmd = decode[[]string](t, rest)
		case "", "#", "EXPOSE", "VOLUME":
		default:
			t.Fatalf("the tests do not interpret the instruction %s", instruction)
		}
	}
	return img
}

// programFiles returns a program and its shared libraries. `make build` links them, whereas `make package` does not.
func programFiles(t *testing.T, name, target string) []mount {
	program := projectFile("bin/" + name)
	files := []mount{{program, target, true}}
	libraries, _ := exec.CommandContext(t.Context(), "ldd", program).Output() // fails for a static program
	for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1) {
		files = append(files, mount{library, library, true})
	}
	return files
}
