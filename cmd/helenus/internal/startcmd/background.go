package startcmd

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
)

// backgroundWait is how long --background waits for a node that has to copy data or to wait for other nodes.
const backgroundWait = time.Minute

// startInBackground runs the same command line again in a new process. It returns when that process serves clients or has ended, or after
// backgroundWait. The output of the process goes to output.log in logDir.
func startInBackground(logDir string, stderr io.Writer) error {
	if logDir == "" {
		return errors.New("--background needs a folder for the log: give -Dcassandra.logdir=DIR")
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(logDir, 0o755); err != nil {
		return err
	}
	out, err := os.Create(filepath.Join(logDir, "output.log"))
	if err != nil {
		return err
	}
	defer out.Close()
	dir, err := os.MkdirTemp("", "helenus-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	socket, err := net.ListenPacket("unixgram", filepath.Join(dir, "ready"))
	if err != nil {
		return err
	}
	defer socket.Close()
	node := &exec.Cmd{
		Path: self, Args: append(slices.Clone(os.Args), "--background=false", "-f"), Stdout: out, Stderr: out, SysProcAttr: ownSession(),
		Env: append(os.Environ(), "NOTIFY_SOCKET="+socket.LocalAddr().String()),
	}
	if err := image.AsRoot(node.Start); err != nil { // the new process hands the volumes over itself
		return err
	}
	ended, ready := make(chan error, 1), make(chan struct{})
	go func() { ended <- node.Wait() }()
	go func() {
		defer close(ready)
		_, _, _ = socket.ReadFrom(make([]byte, 64)) // the only message is READY=1
	}()
	select {
	case <-ready:
	case <-time.After(backgroundWait):
		fmt.Fprintf(stderr, "The node is not ready yet, and goes on in the background: see %s\n", out.Name())
	case err := <-ended:
		if err == nil {
			return nil
		}
		// A read error is ignored, because the exit code reports the failure even without the output.
		said, _ := os.ReadFile(out.Name())
		fmt.Fprintf(stderr, "%s", said)
		return cli.ExitCode(max(node.ProcessState.ExitCode(), 1))
	}
	return nil
}
