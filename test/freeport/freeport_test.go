package freeport

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Two processes that chose this many ports at random would almost certainly share one.
const portsPerProcess = 500

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "print" {
		fmt.Println(strings.Join(Addrs(portsPerProcess), "\n"))
		return
	}
	m.Run()
}

func TestProcessesGetDistinctAddresses(t *testing.T) {
	all := Addrs(portsPerProcess)
	out, err := exec.CommandContext(t.Context(), os.Args[0], "print").Output()
	if err != nil {
		t.Fatal(err)
	}
	all = append(all, strings.Fields(string(out))...)
	slices.Sort(all)
	if distinct := len(slices.Compact(all)); distinct != 2*portsPerProcess {
		t.Errorf("got %d distinct addresses, want %d", distinct, 2*portsPerProcess)
	}
}
