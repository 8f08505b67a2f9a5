package startcmd

import (
	"bytes"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// settled returns what `helenus start` makes of arguments and variables, and its log.
func settled(t *testing.T, args []string, variables ...string) (*config.Config, string) {
	t.Helper()
	for _, v := range variables {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
	}
	cmd := Command("")
	if err := cmd.ParseFlags(args); err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	given, err := Environment(cmd.Flags())
	if err != nil {
		t.Fatal(err)
	}
	f := &Flags{ConfigFile: cmd.Flag("config").Value.String(), image: image.Kind(os.Getenv("TEST_IN_IMAGE"))}
	cfg, err := configure(f, cmd.Flags(), given, slog.New(instance.NewLogHandler(&log)))
	if err != nil {
		t.Fatal(err)
	}
	return cfg, log.String()
}

// TestContainerVariables checks what each variable of Cassandra's container image does, with the image's own values and defaults.
func TestContainerVariables(t *testing.T) {
	self := instance.Outward()
	for _, v := range []struct {
		name      string
		variables []string
		want      func(c *config.Config) bool
		log       string // "" if nothing is logged
	}{
		{"name and tokens", []string{"CASSANDRA_CLUSTER_NAME=Shop", "CASSANDRA_NUM_TOKENS=8"},
			func(c *config.Config) bool { return c.ClusterName == "Shop" && c.NumTokens == 8 }, ""},
		{"empty ones are none", []string{"CASSANDRA_CLUSTER_NAME=", "CASSANDRA_SEEDS=", "CASSANDRA_LISTEN_ADDRESS="},
			func(c *config.Config) bool {
				return c.ClusterName == "Test Cluster" && len(c.Seeds) == 0 && c.ListenAddress == "127.0.0.1"
			}, ""},
		{"seeds here", []string{"CASSANDRA_SEEDS=127.0.0.1,127.0.0.2"},
			func(c *config.Config) bool {
				return slices.Equal(c.Seeds, []string{"127.0.0.1", "127.0.0.2"}) && c.ListenAddress == "127.0.0.1"
			}, ""},
		{"seeds elsewhere", []string{"CASSANDRA_SEEDS=10.1.2.3"},
			func(c *config.Config) bool {
				return slices.Equal(c.Seeds, []string{"10.1.2.3"}) && c.ListenAddress == self
			}, ""},
		{"its own address", []string{"CASSANDRA_LISTEN_ADDRESS=auto"},
			func(c *config.Config) bool { return c.ListenAddress == self && slices.Equal(c.Seeds, []string{self}) }, ""},
		{"addresses", []string{"CASSANDRA_LISTEN_ADDRESS=127.0.0.7", "CASSANDRA_BROADCAST_ADDRESS=127.0.0.8", "CASSANDRA_RPC_ADDRESS=0.0.0.0"},
			func(c *config.Config) bool {
				return c.ListenAddress == "127.0.0.7" && c.BroadcastAddress == "127.0.0.8" && c.RPCAddress == "0.0.0.0" &&
					c.BroadcastRPCAddress == "127.0.0.8" && slices.Equal(c.Seeds, []string{"127.0.0.8"})
			}, ""},
		{"a place", []string{"CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch", "CASSANDRA_DC=west", "CASSANDRA_RACK=r2"},
			func(c *config.Config) bool { return c.DC == "west" && c.Rack == "r2" }, ""},
		{"the image's place", []string{"CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch"},
			func(c *config.Config) bool { return c.DC == "dc1" && c.Rack == "rack1" }, ""},
		{"a place without its snitch", []string{"CASSANDRA_DC=west"},
			func(c *config.Config) bool { return c.DC == "datacenter1" }, "CASSANDRA_DC has no effect with SimpleSnitch, as in Cassandra"},
		{"Thrift", []string{"CASSANDRA_START_RPC=true"}, func(*config.Config) bool { return true }, "CASSANDRA_START_RPC has no effect"},
		{"no Thrift", []string{"CASSANDRA_START_RPC=false"}, func(*config.Config) bool { return true }, ""},
		{"a password", []string{"CASSANDRA_USER=ann", "CASSANDRA_PASSWORD=s3cret"}, func(c *config.Config) bool {
			return c.Authenticator == "PasswordAuthenticator" && c.Authorizer == "CassandraAuthorizer" && c.Superuser.Name == "ann" &&
				c.Superuser.Password == "s3cret" && !strings.Contains(fmt.Sprint(c.InForce()), "s3cret")
		}, ""},
		{"a password that may be empty", []string{"CASSANDRA_PASSWORD_SEEDER=yes", "ALLOW_EMPTY_PASSWORD=yes"},
			func(c *config.Config) bool { return c.Authenticator == "AllowAllAuthenticator" }, ""},
		{"Testcontainers for Node.js", []string{"CASSANDRA_USERNAME=cassandra", "CASSANDRA_PASSWORD=cassandra", "CASSANDRA_SNITCH=SimpleSnitch",
			"CASSANDRA_BROADCAST_ADDRESS=auto"}, func(c *config.Config) bool { return c.Authenticator == "AllowAllAuthenticator" },
			"CASSANDRA_PASSWORD has no effect"},
		{"TLS", []string{"CASSANDRA_CLIENT_ENCRYPTION=true", "CASSANDRA_KEYSTORE_PASSWORD=a: b"}, func(c *config.Config) bool {
			e := c.ClientEncryption
			return e.Enabled && filepath.ToSlash(e.Keystore) == "/bitnami/cassandra/secrets/keystore" && e.KeystorePassword == "a: b"
		}, ""},
		{"Bitnami's in the image", []string{"TEST_IN_IMAGE=small", "CASSANDRA_CQL_PORT_NUMBER=9043", "CASSANDRA_DATA_DIR=d", "CASSANDRA_CFG_YAML_AUTO_SNAPSHOT=false"},
			func(c *config.Config) bool {
				return c.NativePort == 9043 && c.DataDir == filepath.Join("d", "data") && !c.Tuning.On(tuning.AutoSnapshot)
			}, ""},
		{"Bitnami's in place of the official image", []string{"TEST_IN_IMAGE=cassandra", "CASSANDRA_PASSWORD=a", "CASSANDRA_CLIENT_ENCRYPTION=true"},
			func(c *config.Config) bool {
				return c.Authenticator == "AllowAllAuthenticator" && !c.ClientEncryption.Enabled
			},
			"CASSANDRA_PASSWORD has no effect, as in Cassandra's image"},
		{"Bitnami's defaults", []string{"TEST_IN_IMAGE=bitnami"}, func(c *config.Config) bool {
			return c.Authenticator == "PasswordAuthenticator" && c.Authorizer == "CassandraAuthorizer" && c.ClusterName == "My Cluster" && c.NumTokens == 256
		}, ""},
		{"Bitnami's empty password", []string{"TEST_IN_IMAGE=bitnami", "ALLOW_EMPTY_PASSWORD=yes"},
			func(c *config.Config) bool {
				return c.Authenticator == "AllowAllAuthenticator" && c.Authorizer == "AllowAllAuthorizer"
			}, ""},
		{"only yes turns logins off", []string{"TEST_IN_IMAGE=bitnami", "ALLOW_EMPTY_PASSWORD=true"},
			func(c *config.Config) bool { return c.Authenticator == "PasswordAuthenticator" }, ""},
		{"Bitnami's password that is not empty", []string{"TEST_IN_IMAGE=bitnami", "ALLOW_EMPTY_PASSWORD=yes", "CASSANDRA_PASSWORD=a"},
			func(c *config.Config) bool {
				return c.Authenticator == "PasswordAuthenticator" && c.Superuser.Password == "a"
			}, ""},
		{"Bitnami's keys for logins", []string{"TEST_IN_IMAGE=bitnami", "CASSANDRA_CFG_YAML_AUTHORIZER=AllowAllAuthorizer"},
			func(c *config.Config) bool { return c.Authorizer == "AllowAllAuthorizer" }, ""},
		{"Bitnami's elsewhere", []string{"CASSANDRA_DATA_DIR=d"}, func(c *config.Config) bool { return c.DataDir == "helenus-data" },
			"CASSANDRA_DATA_DIR has no effect"},
		{"a setting", []string{"CASSANDRA_AUTO_SNAPSHOT=false"}, func(c *config.Config) bool { return c.Tuning.On(tuning.AutoSnapshot) }, "set HELENUS_AUTO_SNAPSHOT"},
		{"the JVM's", []string{"MAX_HEAP_SIZE=1M", "HELENUS_MEMORY_LIMIT=1.5GB"}, func(c *config.Config) bool { return c.MemoryLimitBytes == 3<<29 }, ""},
		{"what Kubernetes sets for services", []string{"HELENUS_PORT=tcp://10.0.0.1:9042", "CASSANDRA_PORT=tcp://10.0.0.1:9042",
			"CASSANDRA_SERVICE_HOST=10.0.0.1", "CASSANDRA_PORT_9042_TCP_PROTO=tcp"},
			func(c *config.Config) bool { return c.NativePort == 9042 }, ""},
	} {
		t.Run(v.name, func(t *testing.T) {
			if c, log := settled(t, nil, v.variables...); !v.want(c) || !strings.Contains(log, v.log) || v.log == "" && log != "" {
				t.Errorf("%+v\n%s", c, log)
			}
		})
	}
}

// TestContainerOrder checks the precedence, lowest first: file, CASSANDRA_ variables, HELENUS_ variables, flags.
func TestContainerOrder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cassandra.yaml")
	if err := os.WriteFile(file, []byte("cluster_name: file\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	args := []string{"--config", file}
	for _, v := range []struct{ want, variable, flag string }{
		{want: "file"}, {"image", "CASSANDRA_CLUSTER_NAME=image", ""}, {"own", "HELENUS_CLUSTER_NAME=own", ""}, {want: "flag", flag: "--cluster-name=flag"},
	} {
		if v.flag != "" {
			args = append(args, v.flag)
		}
		var variables []string
		if v.variable != "" {
			variables = []string{v.variable}
		}
		if c, _ := settled(t, args, variables...); c.ClusterName != v.want {
			t.Errorf("%q, want %q", c.ClusterName, v.want)
		}
	}
}

// TestBitnamiFileVariables checks the variables that Bitnami's image writes into files beside cassandra.yaml.
func TestBitnamiFileVariables(t *testing.T) {
	harness.Tier2(t)
	cfg, log := settled(t, nil, "TEST_IN_IMAGE=small", "CASSANDRA_CFG_COMMITLOG_ARCHIVE_COMMAND=/bin/cp %path /archive/%name",
		"CASSANDRA_CFG_COMMITLOG_PRECISION=SECONDS", "CASSANDRA_CFG_COMMITLOG_RESTORE_POINT_IN_TIME=1970:01:01 00:01:00",
		"CASSANDRA_CFG_YAML_BATCHLOG_ENDPOINT_STRATEGY=RANDOM_REMOTE", "CASSANDRA_CFG_ENV_JVM_OPTS=$JVM_OPTS -Dcassandra.write_survey=true")
	if len(cfg.Archiving.Archive) != 3 || cfg.Archiving.Until != 60 || cfg.Tuning.Word(tuning.BatchlogStrategy) != "random_remote" || strings.Contains(log, "CFG_") {
		t.Errorf("%+v, %s\n%s", cfg.Archiving, cfg.Tuning.Word(tuning.BatchlogStrategy), log)
	}
}

// TestNewTagKeepsLogins starts a volume in the small image, and then twice in the tag -cassandra, which ignores CASSANDRA_PASSWORD and
// has Cassandra's stock file.
func TestNewTagKeepsLogins(t *testing.T) {
	harness.Tier2(t)
	t.Setenv("CASSANDRA_PASSWORD", "a long secret")
	t.Setenv("HELENUS_DATA_FILE_DIRECTORIES", filepath.Join(t.TempDir(), "unused"))
	var stock bytes.Buffer
	check(t, config.WriteStock(&stock))
	small, err := os.ReadFile("../../../../packaging/files/cassandra.yaml")
	check(t, err)
	file := filepath.Join(t.TempDir(), "cassandra.yaml")
	run := func(volume vfs.FS, kind image.Kind, settings []byte) (logins, permissions bool) {
		t.Helper()
		check(t, os.WriteFile(file, settings, 0o600))
		cfg, _ := settled(t, []string{"--config", file, "--port", "0", "--seeds", ""}, "TEST_IN_IMAGE="+string(kind))
		budget, err := instance.Share(cfg, 1)
		check(t, err)
		o := &instance.Options{Memory: true, FS: volume, NoAdmin: true, NewCluster: true}
		n, err := instance.Launch(t.Context(), cfg, o, &budget, slog.New(slog.DiscardHandler))
		check(t, err)
		defer n.Close()
		check(t, n.Accept())
		anonymous, err := client.Dial(t.Context(), n.Address().String(), client.Options{})
		if err == nil {
			anonymous.Close()
		}
		owner, refusal := client.Dial(t.Context(), n.Address().String(), client.Options{User: "cassandra", Password: "a long secret"})
		check(t, refusal)
		defer owner.Close()
		_, refusal = owner.Query("LIST ALL PERMISSIONS")
		check(t, n.Finish())
		return err != nil, refusal == nil
	}
	volume := vfs.NewMem()
	run(volume, image.Small, small)
	for turn := range 2 {
		if logins, permissions := run(volume, image.Official, stock.Bytes()); !logins || !permissions {
			t.Errorf("start %d: logins are %t, and permissions %t", turn, logins, permissions)
		}
	}
	if logins, _ := run(vfs.NewMem(), image.Official, stock.Bytes()); logins {
		t.Error("a new volume has logins")
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
