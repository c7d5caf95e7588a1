package pgdev

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"time"

	_ "github.com/lib/pq" // the driver that readiness is asked with
)

// Options configures a server. The zero value is a fast, disposable server in a new temporary directory.
type Options struct {
	// Dir holds the cluster and its socket. If it is empty, Start creates a temporary directory, which Stop removes. An
	// existing cluster in Dir is reused. Keep the path short, because a socket path is limited to 107 bytes.
	Dir string
	// Durable enables fsync.
	Durable bool
	// MaxConnections limits the server's connections; 0 means 100.
	MaxConnections int
	// Archive, if set, is the directory to which completed write-ahead log files are copied, for point-in-time recovery.
	Archive string
	// RestoreFrom is the archive that a copied cluster replays at startup. RestoreTo is the recovery target; zero means
	// the end of the archive. The server then becomes a primary on a new timeline.
	RestoreFrom string
	RestoreTo   time.Time
	// Log receives the server's output. If it is nil, only the last lines are kept, for error messages.
	Log io.Writer
	// Port, if not 0, makes the server listen on this TCP port of 127.0.0.1 as well. Every local user can then connect
	// without a password, so use it for tests only.
	Port int
}

// Server is a running private Postgres.
type Server struct {
	options Options
	bin     string
	dir     string
	ours    bool // Start created the directory, so Stop removes it
	cred    *syscall.Credential
	tail    *tail

	mu      sync.Mutex // guards the fields below
	process *os.Process
	done    chan struct{} // closed when the process has exited
}

// startTimeout limits the time until a server accepts connections.
const startTimeout = 30 * time.Second

// Start initializes a cluster if necessary, starts its server, and waits until that accepts connections.
func Start(ctx context.Context, options Options) (*Server, error) {
	bin, err := binaries()
	if err != nil {
		return nil, err
	}
	s := &Server{options: options, bin: bin, dir: options.Dir, tail: &tail{}}
	if s.cred, err = credential(); err != nil {
		return nil, err
	}
	if err := s.makeDir(); err != nil {
		return nil, fmt.Errorf("create the directory of the private Postgres: %w", err)
	}
	if _, err := os.Stat(filepath.Join(s.data(), "PG_VERSION")); err != nil {
		if err := s.init(ctx); err != nil {
			s.remove()
			return nil, err
		}
	}
	if err := s.start(ctx); err != nil {
		s.remove()
		return nil, err
	}
	return s, nil
}

// credential returns the user to run as. Postgres does not run as root, so root uses the account "postgres" or
// "nobody".
func credential() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	for _, name := range []string{"postgres", "nobody"} {
		u, err := user.Lookup(name)
		if err != nil {
			continue
		}
		uid, err1 := strconv.ParseUint(u.Uid, 10, 32)
		gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
		if err1 == nil && err2 == nil {
			return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, nil
		}
	}
	return nil, errors.New("a Postgres server does not run as root, and there is neither a user postgres nor nobody to " +
		"run it as")
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

func (s *Server) makeDir() error {
	if s.dir == "" {
		dir, err := os.MkdirTemp("", "trpg")
		if err != nil {
			return err
		}
		s.dir, s.ours = dir, true
	} else if err := os.MkdirAll(s.dir, 0o711); err != nil {
		return err
	}
	if err := os.MkdirAll(s.data(), 0o700); err != nil {
		return err
	}
	if s.cred == nil {
		return nil
	}
	// The server's user must own the cluster and the socket's directory. The caller is root, and can still read both.
	for _, dir := range []string{s.dir, s.data()} {
		if err := os.Chown(dir, int(s.cred.Uid), int(s.cred.Gid)); err != nil {
			return err
		}
	}
	return nil
}

func (s *Server) init(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, filepath.Join(s.bin, "initdb"), "--pgdata", s.data(), "--username",
		"postgres", "--auth", "trust",
		"--encoding", "UTF8", "--locale", "C.UTF-8", "--no-sync")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.cred}
	cmd.Dir = s.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		if errors.Is(err, os.ErrPermission) {
			return s.forbidden()
		}
		return fmt.Errorf("initdb in %s: %w\n%s", s.data(), err, bytes.TrimSpace(out))
	}
	return nil
}

// forbidden returns the error for a directory that the server's user cannot access.
func (s *Server) forbidden() error {
	return fmt.Errorf("the private Postgres does not run as root but as an ordinary user, who may not enter %s: give it "+
		"a folder whose parents everybody may enter", s.dir)
}

// arguments returns the server's command line.
func (s *Server) arguments() []string {
	onOff := "off"
	if s.options.Durable {
		onOff = "on"
	}
	connections := s.options.MaxConnections
	if connections == 0 {
		connections = 100
	}
	args := []string{"-D", s.data()}
	if runtime.GOOS == "linux" {
		// After a crash the server syncs every file of the cluster one by one, which takes longer than all of the recovery.
		args = append(args, "-c", "recovery_init_sync_method=syncfs")
	}
	for _, setting := range append(s.recovery(), []string{
		"listen_addresses=", "unix_socket_directories=" + s.dir, "unix_socket_permissions=0700",
		"fsync=" + onOff, "full_page_writes=" + onOff, "synchronous_commit=on",
		"max_connections=" + strconv.Itoa(connections), "shared_buffers=256MB", "max_wal_size=2GB",
		"log_min_messages=warning", "log_destination=stderr", "logging_collector=off",
	}...) {
		args = append(args, "-c", setting)
	}
	if s.options.Port != 0 {
		args = append(args, "-c", "listen_addresses=127.0.0.1", "-c", "port="+strconv.Itoa(s.options.Port))
	}
	return args
}

// recovery returns the server settings for archiving and restoring.
func (s *Server) recovery() (settings []string) {
	if to := s.options.Archive; to != "" {
		settings = append(settings, "archive_mode=on", "archive_command=cp %p "+filepath.Join(to, "%f"))
	}
	if from := s.options.RestoreFrom; from != "" {
		settings = append(settings, "restore_command=cp "+filepath.Join(from, "%f")+" %p")
		if !s.options.RestoreTo.IsZero() {
			settings = append(settings, "recovery_target_action=promote",
				"recovery_target_time="+s.options.RestoreTo.UTC().Format("2006-01-02 15:04:05.999999-07"))
		}
	}
	return settings
}

// Copy copies a stopped server's cluster to a new directory, for use as another server's Options.Dir. If the restore
// parameter is true, it prepares the copy for Options.RestoreFrom.
func (s *Server) Copy(ctx context.Context, to string, restore bool) error {
	_, done := s.current()
	select {
	case <-done:
	default:
		return errors.New("copy the private Postgres: stop it first")
	}
	// -a preserves the owner
	if text, err := exec.CommandContext(ctx, "cp", "-a", s.dir, to).CombinedOutput(); err != nil {
		return fmt.Errorf("copy the private Postgres: %w: %s", err, text)
	}
	if !restore {
		return nil
	}
	return s.toRestore(to)
}

// Backup copies a running server's cluster to a new directory with pg_basebackup, as docs/operate/backup.md describes,
// and prepares the copy for Options.RestoreFrom.
func (s *Server) Backup(ctx context.Context, to string) error {
	if err := os.Mkdir(to, 0o711); err != nil {
		return fmt.Errorf("back up the private Postgres: %w", err)
	}
	if s.cred != nil {
		if err := os.Chown(to, int(s.cred.Uid), int(s.cred.Gid)); err != nil {
			return fmt.Errorf("back up the private Postgres: %w", err)
		}
	}
	cmd := exec.CommandContext(ctx, filepath.Join(s.bin, "pg_basebackup"), "--pgdata="+filepath.Join(to, "data"),
		"--checkpoint=fast", "--wal-method=stream", "--dbname="+s.DSN("postgres"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.cred}
	cmd.Dir = to
	if text, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("back up the private Postgres: %w: %s", err, bytes.TrimSpace(text))
	}
	return s.toRestore(to)
}

// toRestore makes a copied cluster start in recovery mode.
func (s *Server) toRestore(to string) error {
	signal := filepath.Join(to, "data", "recovery.signal")
	if err := os.WriteFile(signal, nil, 0o600); err != nil {
		return fmt.Errorf("copy the private Postgres: %w", err)
	}
	if s.cred == nil {
		return nil
	}
	return os.Chown(signal, int(s.cred.Uid), int(s.cred.Gid))
}

func (s *Server) start(ctx context.Context) error {
	started := make(chan error, 1)
	done := make(chan struct{})
	var process *os.Process
	go func() {
		// Pdeathsig is sent when the forking thread exits, so this goroutine keeps its thread until the server has exited.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(done)
		// The server must outlive the context of Start.
		cmd := exec.CommandContext(context.WithoutCancel(ctx), filepath.Join(s.bin, "postgres"), s.arguments()...)
		cmd.SysProcAttr = processAttributes(s.cred)
		cmd.Dir = s.dir
		cmd.Stdout, cmd.Stderr = s.tail, s.tail
		if s.options.Log != nil {
			w := io.MultiWriter(s.tail, s.options.Log)
			cmd.Stdout, cmd.Stderr = w, w
		}
		err := cmd.Start()
		process = cmd.Process
		started <- err
		if err == nil {
			_ = cmd.Wait() // the log has the cause
		}
	}()
	if err := <-started; err != nil {
		if errors.Is(err, os.ErrPermission) {
			return s.forbidden()
		}
		return fmt.Errorf("start %s/postgres: %w", s.bin, err)
	}
	s.mu.Lock()
	s.process, s.done = process, done
	s.mu.Unlock()
	if err := s.waitReady(ctx, done); err != nil {
		_ = process.Kill()
		<-done
		return err
	}
	return nil
}

// waitReady polls until the server accepts connections or exits.
func (s *Server) waitReady(ctx context.Context, done <-chan struct{}) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	db, err := sql.Open("postgres", s.DSN("postgres"))
	if err != nil {
		return err
	}
	defer db.Close()
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		if err = db.PingContext(ctx); err == nil {
			return nil
		}
		select {
		case <-done:
			return fmt.Errorf("the private Postgres in %s exited during startup; its output:\n%s", s.dir, s.tail)
		case <-ctx.Done():
			return fmt.Errorf("the private Postgres in %s does not respond: %w; its output:\n%s", s.dir, err, s.tail)
		case <-tick.C:
		}
	}
}

// DSN returns the connection string for one of the server's databases.
func (s *Server) DSN(database string) string {
	host := s.dir
	if s.options.Port != 0 {
		host = "127.0.0.1 port=" + strconv.Itoa(s.options.Port)
	}
	return fmt.Sprintf("host=%s user=postgres dbname=%s sslmode=disable connect_timeout=5", host, database)
}

// Pid returns the process ID of the postmaster, or 0 if it is not running.
func (s *Server) Pid() int {
	process, done := s.current()
	if process == nil {
		return 0
	}
	select {
	case <-done:
		return 0
	default:
		return process.Pid
	}
}

// Dir returns the directory of the cluster and its socket.
func (s *Server) Dir() string { return s.dir }

// Kill simulates a crash: it kills all of the server's processes without a checkpoint.
func (s *Server) Kill() error {
	process, done := s.current()
	// The server leads its own process group; its children are in it.
	if err := syscall.Kill(-process.Pid, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
		return err
	}
	<-done
	return nil
}

// Stop does a fast shutdown, and removes the directory if Start created it.
func (s *Server) Stop() error {
	process, done := s.current()
	err := process.Signal(syscall.SIGINT)
	if errors.Is(err, os.ErrProcessDone) {
		err = nil
	}
	select {
	case <-done:
	case <-time.After(10 * time.Second):
		_ = syscall.Kill(-process.Pid, syscall.SIGKILL)
		<-done
	}
	s.remove()
	return err
}

// Restart does an immediate shutdown and starts the server again, which then runs crash recovery.
func (s *Server) Restart(ctx context.Context) error {
	process, done := s.current()
	if err := process.Signal(syscall.SIGQUIT); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	<-done
	return s.Resume(ctx)
}

// Resume starts the server again after Kill.
func (s *Server) Resume(ctx context.Context) error {
	// A killed server leaves lock files, and the socket's would block the next start.
	_ = os.Remove(filepath.Join(s.data(), "postmaster.pid"))
	return s.start(ctx)
}

func (s *Server) current() (*os.Process, chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.process, s.done
}

func (s *Server) remove() {
	if s.ours {
		_ = os.RemoveAll(s.dir)
	}
}
