package command

import "fmt"

// remark prints the warnings of an answer, and says that a dry run was one.
func (con console) remark(warnings []string, dry bool) {
	for _, w := range warnings {
		fmt.Fprintln(con.err, "warning:", w)
	}
	if dry {
		fmt.Fprintln(con.out, "dry run: nothing was changed")
	}
}
