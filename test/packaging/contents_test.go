//go:build deploy

package packaging

import (
	"debug/buildinfo"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// manualCommands returns the first shell example under a heading of the package's page.
func manualCommands(t *testing.T, heading string) string {
	t.Helper()
	_, text, _ := strings.Cut(readFile(t, "../../docs/operate/package.md"), "# "+heading+"\n")
	_, text, _ = strings.Cut(text, "```sh\n")
	text, _, found := strings.Cut(text, "```")
	if !found {
		t.Fatalf("there is no example under %q", heading)
	}
	return text
}

func TestContents(t *testing.T) {
	t.Parallel()
	root, deb := t.TempDir(), built(t, "*.deb")
	output(t, ".", "dpkg-deb", "--extract", deb, root)
	stockd, edge := root+"/usr/bin/stockd", root+"/usr/bin/ticketrush-caddy"
	manual := root + "/usr/share/doc/ticketrush"

	t.Run("version", func(t *testing.T) {
		version := "v" + strings.Replace(output(t, ".", "dpkg-deb", "--field", deb, "Version"), "~", "-", 1)
		if got := output(t, ".", stockd, "version"); !strings.HasPrefix(got, "stockd "+version+" ") {
			t.Errorf("stockd has the version %q, and the package %s", got, version)
		}
		if got := output(t, ".", edge, "version"); !strings.Contains(got, strings.Replace(version, "+", ".", 1)+" ") {
			t.Errorf("the edge has the version %q, and the package %s", got, version)
		}
	})
	t.Run("notices", func(t *testing.T) { checkNotices(t, readFile(t, manual+"/THIRD-PARTY-NOTICES"), stockd, edge) })
	t.Run("manual", func(t *testing.T) { checkManual(t, manual) })
	t.Run("deployment files", func(t *testing.T) {
		output(t, ".", "diff", "-r", "../../deploy/monitoring", manual+"/monitoring")
		output(t, ".", "diff", "-r", "../../deploy/helm", manual+"/helm")
		// A checkout's deploy/compose may also have secrets/, .env and api.key, which must not be shipped.
		got := strings.Fields(output(t, manual+"/compose", "ls", "-A"))
		if slices.Sort(got); !slices.Equal(got, []string{".gitignore", "Caddyfile", "compose.yaml", "stockd.toml"}) {
			t.Errorf("compose/ has the files %q", got)
		}
	})
	t.Run("archive", func(t *testing.T) {
		list := output(t, ".", "tar", "-tzf", built(t, "*.tar.gz")) + "\n"
		for _, file := range []string{"stockd", "ticketrush-caddy", "caddy", "THIRD-PARTY-NOTICES", "etc/Caddyfile",
			"systemd/ticketrush-caddy.service", "systemd/caddy.service", "docs/operate/package.md",
			"monitoring/alerts.yml", "compose/compose.yaml", "helm/ticketrush/Chart.yaml"} {
			if !strings.Contains(list, "/"+file+"\n") {
				t.Errorf("the archive lacks %s", file)
			}
		}
	})
}

func checkNotices(t *testing.T, notices string, programs ...string) {
	t.Helper()
	wanted := []string{"Go runtime and standard library", "Bitstream Vera", "SIL OPEN FONT LICENSE", "Public Suffix List"}
	for _, program := range programs {
		info, err := buildinfo.ReadFile(program)
		if err != nil {
			t.Fatal(err)
		}
		for _, module := range info.Deps {
			if module.Replace == nil {
				wanted = append(wanted, "\n"+module.Path+"@"+module.Version+": ")
			}
		}
	}
	for _, want := range wanted {
		if !strings.Contains(notices, want) {
			t.Errorf("the notices lack %q", want)
		}
	}
}

// reference matches a relative link, or the path of a page from the manual's root.
var reference = regexp.MustCompile("\\]\\(([^)#:\\s]+)[)#]|`(docs/[\\w/-]+\\.md)`")

// checkManual checks that the installed manual can be read without the source and without Go.
func checkManual(t *testing.T, root string) {
	t.Helper()
	references := 0
	err := filepath.WalkDir(root, func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		text := readFile(t, page)
		if strings.Contains(text, "`go doc") && filepath.Base(page) != "go-packages.md" {
			t.Errorf("%s refers to go doc, which needs Go and the source", page)
		}
		for _, m := range reference.FindAllStringSubmatch(text, -1) {
			references++
			target := filepath.Join(filepath.Dir(page), m[1])
			if m[1] == "" {
				target = filepath.Join(root, m[2])
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s has a dead link: %v", page, err)
			}
		}
		return nil
	})
	if err != nil || references == 0 {
		t.Errorf("found %d links: %v", references, err)
	}
}

func TestDebianVersionsAscend(t *testing.T) {
	t.Parallel()
	previous := output(t, ".", "dpkg-deb", "--field", os.Getenv("RELEASED_DEB"), "Version")
	for _, version := range replayHistory(t, newProject(t), "--debian") {
		output(t, ".", "dpkg", "--compare-versions", previous, "lt", version)
		previous = version
	}
}
