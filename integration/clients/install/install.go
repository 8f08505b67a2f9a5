// Package install fetches the real clients for other languages into the repository's cache.
package install

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/helenusdb/helenus/integration/start"
)

// Cache returns a path in the folder of the installed clients.
func Cache(parts ...string) string {
	return filepath.Join(append([]string{start.Root(), ".cache", "clients"}, parts...)...)
}

// Source returns a path in the folder that names the versions of the clients, and holds their checks.
func Source(parts ...string) string {
	return filepath.Join(append([]string{start.Root(), "integration", "clients"}, parts...)...)
}

// tool returns an error if one of the commands is not installed.
func tool(names ...string) error {
	for _, n := range names {
		if _, err := exec.LookPath(n); err != nil {
			return fmt.Errorf("%s is not installed", n)
		}
	}
	return nil
}

// Installer installs the clients' dependencies into the cache. With Cached set it installs nothing and uses only what is
// in the cache.
type Installer struct {
	Cached bool
}

// once runs an installation step, unless it was done before with the same inputs.
func (i Installer) once(stamp string, inputs []string, step func() error) error {
	var want bytes.Buffer
	for _, in := range inputs {
		data, err := os.ReadFile(in)
		if err != nil {
			return err
		}
		want.Write(data)
	}
	path := Cache(stamp)
	if have, err := os.ReadFile(path); err == nil && bytes.Equal(have, want.Bytes()) {
		return nil
	}
	if i.Cached {
		return errors.New("not installed yet; make clients does it")
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := step(); err != nil {
		return err
	}
	return os.WriteFile(path, want.Bytes(), 0o644)
}

// command runs one installation step. The error includes the command's output.
func command(env []string, name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		text := strings.TrimSpace(string(out))
		if len(text) > 600 {
			text = "..." + text[len(text)-600:]
		}
		return fmt.Errorf("%s %s: %w: %s", name, args[0], err, strings.Join(strings.Fields(text), " "))
	}
	return nil
}

// venv creates a Python virtual environment with the packages of a requirements file.
func (i Installer) venv(name string) error {
	if err := tool("python3"); err != nil {
		return err
	}
	requirements := Source(name, "requirements.txt")
	return i.once(name+".installed", []string{requirements}, func() error {
		if err := command(nil, "python3", "-m", "venv", Cache(name)); err != nil {
			return err
		}
		return command(nil, Cache(name, "bin", "pip"), "install", "-q", "-r", requirements)
	})
}

// Python installs the driver for Python.
func (i Installer) Python() error { return i.venv("python") }

// Cqlsh installs cqlsh, and Python's LZ4 module in a separate folder, so that a run can use the module or not.
func (i Installer) Cqlsh() error {
	if err := i.venv("cqlsh"); err != nil {
		return err
	}
	return i.once("cqlsh-lz4.installed", []string{Source("python", "requirements.txt")}, func() error {
		return command(nil, Cache("cqlsh", "bin", "pip"), "install", "-q", "--upgrade", "--target", Cache("cqlsh-lz4"), "lz4==4.4.4")
	})
}

// Node installs the driver for Node.js.
func (i Installer) Node() error {
	if err := tool("node", "npm"); err != nil {
		return err
	}
	manifest := Source("node", "package.json")
	return i.once("node.installed", []string{manifest}, func() error {
		data, err := os.ReadFile(manifest)
		if err != nil {
			return err
		}
		if err := os.MkdirAll(Cache("node"), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(Cache("node", "package.json"), data, 0o644); err != nil {
			return err
		}
		return command(nil, "npm", "install", "--prefix", Cache("node"), "--cache", Cache("npm"), "--silent", "--no-audit", "--no-fund")
	})
}

// Java installs the driver for Java, and compiles the checks.
func (i Installer) Java() error {
	if err := tool("java", "mvn"); err != nil {
		return err
	}
	return i.once("java.installed", []string{Source("java", "pom.xml"), Source("java", "Checks.java")}, func() error {
		repository := filepath.Join(start.Root(), ".cache", "m2")
		return command(nil, "mvn", "-q", "-B", "-f", Source("java", "pom.xml"), "-Dmaven.repo.local="+repository,
			"-Dchecks.output="+Cache("java"), "compile", "dependency:build-classpath", "-Dmdep.outputFile="+Cache("java", "classpath"))
	})
}

// Rust installs the driver for Rust, and compiles the checks.
func (i Installer) Rust() error {
	if err := tool("cargo"); err != nil {
		return err
	}
	inputs := []string{Source("rust", "Cargo.toml"), Source("rust", "Cargo.lock"), Source("rust", "src", "main.rs")}
	return i.once("rust.installed", inputs, func() error {
		home := []string{"CARGO_HOME=" + filepath.Join(start.Root(), ".cache", "cargo")}
		return command(home, "cargo", "build", "--quiet", "--locked",
			"--jobs", "2", "--manifest-path", Source("rust", "Cargo.toml"), "--target-dir", filepath.Join(start.Root(), ".cache", "rust"))
	})
}

// PythonInterpreter returns the program that can import the installed driver.
func PythonInterpreter() string { return Cache("python", "bin", "python") }

// NodePath returns the environment variable with which Node.js finds the installed driver.
func NodePath() string { return "NODE_PATH=" + Cache("node", "node_modules") }

// ClassPath returns the class path of the installed driver for Java and of the checks.
func ClassPath() (string, error) {
	jars, err := os.ReadFile(Cache("java", "classpath"))
	return Cache("java", "classes") + string(os.PathListSeparator) + strings.TrimSpace(string(jars)), err
}
