package conns

import "fmt"

// reservedFiles is the number of file descriptors reserved for internal connections, Postgres, gossip and logs.
const reservedFiles = 3000

// Within returns the wanted number of connections, reduced if necessary to fit the open file limit given in the files
// parameter (0 if unknown). If it reduces the number, it also returns a warning to log.
func Within(wanted int, files uint64) (n int, warning string) {
	if files == 0 || uint64(wanted)+reservedFiles <= files {
		return wanted, ""
	}
	kept := min(uint64(reservedFiles), files/2)
	return int(files - kept), fmt.Sprintf("this process may open %d files, so connections_max is %d instead of %d; "+
		"raise LimitNOFILE (systemd) or ulimit -n to %d", files, files-kept, wanted, wanted+reservedFiles)
}
