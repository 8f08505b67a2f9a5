package volume

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/internal/shellword"
	"github.com/helenusdb/helenus/storage/vfs"
)

// AdviseImport replaces the refusal of Cassandra's data folder with steps that work in a container as they are printed. It returns other
// errors unchanged. The import gets the node's identity on its command line, because it reads none of the image's settings.
func AdviseImport(ctx context.Context, err error, cfg *config.Config) error {
	refusal, ok := errors.AsType[node.CassandraFolderError](err)
	if !ok {
		return err
	}
	if isNode(refusal.Data) { // the system tables of Helenus have Cassandra's names
		return fmt.Errorf("%s is not the folder of a node, but has one inside. To serve it, set:\n  HELENUS_DATA_DIR=%s", refusal.Dir, refusal.Data)
	}
	target := path.Join(path.Dir(refusal.Data), importName)
	if readMounts().has(refusal.Data) {
		target = path.Join(refusal.Data, importName)
	}
	var command []string
	if plain := config.Default(); cfg.NumTokens != plain.NumTokens || cfg.Partitioner != plain.Partitioner || len(cfg.InitialToken) > 0 {
		command = []string{fmt.Sprint("HELENUS_NUM_TOKENS=", cfg.NumTokens), "HELENUS_PARTITIONER=" + cfg.Partitioner}
	}
	if len(cfg.InitialToken) > 0 {
		command = append(command, "HELENUS_INITIAL_TOKEN="+strings.Join(cfg.InitialToken, ","))
	}
	command = append(command, "helenus import --data-dir", shellword.Quote(target), "--cluster-name", shellword.Quote(cfg.ClusterName),
		"--dc", shellword.Quote(cfg.DC), "--rack", shellword.Quote(cfg.Rack))
	// The roles come along even if the node checks no logins now, so that it has them when logins are turned on.
	command = append(command, "--roles", shellword.Quote(refusal.Data))
	command = append(command, fmt.Sprintf("&& chown -R %d:%d", os.Getuid(), os.Getgid()), shellword.Quote(target))

	variables := []string{"HELENUS_DATA_DIR=" + target}
	// The other folders of the settings hold Cassandra's files too.
	for _, x := range [][3]string{
		{cfg.CommitlogDir, "COMMITLOG", logName}, {cfg.Internode.Hints.Dir, "HINTS", "hints"},
		{cfg.SavedCachesDir, "SAVED_CACHES", "saved_caches"}, {cfg.CDC.Dir, "CDC_RAW", "cdc_raw"},
	} {
		if x[0] != "" {
			variables = append(variables, "HELENUS_"+x[1]+"_DIRECTORY="+path.Join(target, x[2]))
		}
	}
	if nodes := foreign.RingSize(ctx, vfs.OS{}, refusal.Data); nodes > 1 {
		return adviseMigration(refusal, nodes, variables)
	}
	return fmt.Errorf("%s holds the data of an Apache Cassandra and was left alone. To import them, drain and stop Cassandra. Then run this in "+
		"a shell in a container of this image, with the same volumes, with --user root and without variables:\n  %s\n"+
		"When it has succeeded, give the node's container these variables from now on:\n  %s",
		refusal.Dir, strings.Join(command, " "), strings.Join(variables, " "))
}

// adviseMigration returns the refusal for a member of a ring. An import would make each member a cluster of its own, with a part of the rows.
func adviseMigration(refusal node.CassandraFolderError, nodes int, variables []string) error {
	const token = "/run/secrets/admin-token"
	command := "helenus migrate --host NODE --admin-token-file " + token + " --roles /old/*"
	return fmt.Errorf("%s holds the data of one of %d nodes of an Apache Cassandra, and was left alone. Drain and stop all of them, and keep "+
		"the clients away until the end. Mount one file with a secret of 16 or more characters at %s in each node's container, so that only "+
		"the user %d can read it. Start the containers as a new ring, with these variables from now on:\n  %s HELENUS_ADMIN_ADDRESS=0.0.0.0 "+
		"HELENUS_ADMIN_TOKEN_FILE=%[3]s\nThen start one more container of this image, with the same network and secret. Mount the volume of "+
		"each node there, as /old/1, /old/2 and so on. When all nodes have joined, run this in its shell, with the name of any node:\n  %[6]s",
		refusal.Dir, nodes, token, os.Getuid(), strings.Join(variables, " "), command+readMounts().below(refusal.Data))
}
