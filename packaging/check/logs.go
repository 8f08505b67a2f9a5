package main

import (
	"errors"
	"strings"
)

// logCases returns the uses that concern the place of the commit log, by their tag. Each start kills the container before it.
func (c changes) logCases() map[string][]use {
	const home = "/var/lib/cassandra"
	var (
		small, official, bitnami = box{tag: "small", path: home}, box{tag: "cassandra", path: home}, box{tag: "bitnami", path: "/bitnami"}

		linked      = official.of("0.4.0")
		dataAlone   = box{tag: "cassandra", path: home + "/data", part: "data"}
		logVolume   = box{tag: "cassandra", path: home, second: home + "/commitlog"}
		named       = official.with("HELENUS_COMMITLOG_DIRECTORY=" + home + "/commitlog")
		theCopy     = official.with("HELENUS_DATA_DIR=" + home + "/data.bak")
		bitnamisLog = bitnami.as("999:0").with("CASSANDRA_COMMITLOG_DIR=/bitnami/cassandra/commitlog")
		ignoredLog  = box{tag: "cassandra", path: bitnamisLog.path, user: bitnamisLog.user, env: bitnamisLog.env}
	)
	inHome := func(script string) func(*testVolume) error { return official.offline("cd " + home + "; " + script) }
	const putBack = "cd data/k/t-*; find . -maxdepth 1 -type f -delete; cp -p snapshots/good/*-* ."
	var (
		deleteRow = shell("cql 'DELETE FROM k.t WHERE id = 1'")
		mistake   = shell("nodetool snapshot -t good k; cql 'DELETE FROM k.t WHERE id = 1'")
		addRow    = shell(`cql "INSERT INTO k.t (id, v) VALUES (3, 'later')"`)
		hasAdded  = shell("gives 'SELECT v FROM k.t' later")
		isLinked  = shell("test -L " + home + "/commitlog; test ! -L " + home + "/data/commitlog")
		steps     = c.steps
	)
	// copyBeside starts the copy while the node runs. It gets as far as the call that finds the original, which it would not in another network.
	copyBeside := func(v *testVolume) error {
		running := v.c
		ready, err := v.add(theCopy.with(theCopy.env[0], "HELENUS_PORT=9043", "HELENUS_ADMIN_PORT=0", "HELENUS_INTERNODE_PORT=7001"))
		if ready || !strings.Contains(v.c.logs(), "this folder is a copy") {
			return errors.Join(errors.New("the copy is not refused"), err)
		}
		v.c = running
		return err
	}
	asCopied := shell("gives 'SELECT v FROM k.t' logged; not gives 'SELECT v FROM k.t' later")
	refusedBeside := func(v *testVolume) error {
		running := v.c
		before, err := v.c.exec("stat", "-c", "%u", home+"/data", home+"/data/metadata.log")
		if ready, failure := v.add(official.with("HELENUS_PORT=9043")); ready || !strings.Contains(v.c.logs(), "in use by another process") {
			return errors.Join(errors.New("the second node is not refused"), failure)
		}
		v.c = running
		return errors.Join(err, v.c.prints(before, "stat", "-c", "%u", home+"/data", home+"/data/metadata.log"))
	}
	const linkData = "install -d -o cassandra /disk/cassandra && ln -sfn /disk/cassandra " + home + "/data && exec docker-entrypoint.sh cassandra -f"
	onDisk := func(v *testVolume) error {
		if ready, err := v.run(official.at("/disk"), "sh", "-c", linkData); !ready {
			return errors.Join(errors.New("the node has ended"), err)
		}
		return nil
	}
	const load = `cql "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
		CREATE TABLE k.t (id int PRIMARY KEY, v text)"; cd ` + home + "; helenus sstable load --nodes localhost "
	return map[string][]use{
		"small": {
			steps("docker_cp_of_data_fails", small.serve, fill, shell(`[ -z "$(find `+home+`/data -type l)" ]`)),
			steps("a log in a new data folder", small.with("CASSANDRA_COMMITLOG_DIR="+home+"/data/log").serveAtOnce, fill, small.serveAtOnce, hasRows),
			steps("a refused volume of Cassandra's keeps its owner", unpackCassandra, small.as("0").offline("chown -R 1001 "+home),
				small.refuses("was left alone")),
		},
		"cassandra": {
			steps("copy_of_data_takes_the_commit_log", official.serve, fill, inHome("cp -a data data.bak"), official.serve, addRow, copyBeside,
				theCopy.serveAtOnce, asCopied, official.serveAtOnce, hasRows, hasAdded),
			steps("a copy of a folder of 0.4.0", linked.serve, fill, stop, inHome("cp -a data data.bak"), linked.serve, addRow, copyBeside,
				theCopy.serveAtOnce, asCopied, official.serveAtOnce, hasRows, hasAdded, isLinked),
			steps("a copy of a killed folder of 0.4.0", linked.serve, fill, inHome("cp -a data data.bak"), theCopy.refuses("another data folder links"),
				official.serveAtOnce, hasRows, theCopy.refuses("cannot find")),
			steps("restored_data_get_newer_commit_log", official.serve, fill, stop, inHome("tar cf saved data"), official.serve, deleteRow,
				inHome("rm -rf data; tar xf saved"), official.serveAtOnce, hasRows),
			steps("a restored folder of 0.4.0", linked.serve, fill, stop, inHome("tar cf saved data"), linked.serve, deleteRow,
				inHome("rm -rf data; tar xf saved"), official.serveAtOnce, hasRows, isLinked, shell("logged 'is set aside as'"),
				inHome("rm -rf data; tar xf saved"), official.serveAtOnce, hasRows, isLinked),
			steps("a stopped volume of 0.4.0", linked.serve, fill, stop, official.serveAtOnce, hasRows, isLinked, shell("not logged WARN")),
			steps("linked_data_folder_never_starts", onDisk, fill, onDisk, hasRows),
			steps("renamed_commit_log_cannot_be_loaded", official.serve, fill, inHome("for d in *; do mv $d $d.old; done"), official.serve,
				shell(load+"data.old"), hasRows),
			steps("a renamed log of 0.4.0", linked.serve, fill, inHome("for d in *; do mv $d $d.old; done"), official.serve,
				shell(load+"data.old commitlog.old"), hasRows),
			steps("missing_commit_log_is_given_up", official.serve, fill, dataAlone.serveAtOnce, hasRows, addRow, official.serveAtOnce, hasAdded),
			steps("a missing log of 0.4.0", linked.serve, fill, dataAlone.refuses("cannot find"), official.serveAtOnce, hasRows),
			steps("new_tag_ignores_commit_log_setting", bitnamisLog.serve, fill, ignoredLog.serveAtOnce, hasRows),
			steps("a setting of 0.4.0 that the new tag ignores", bitnamisLog.of("0.4.0").serve, fill, ignoredLog.refuses("cannot find"),
				bitnamisLog.serveAtOnce, hasRows),
			steps("restore_replays_hidden_commit_log", official.serve, fill, mistake, inHome("rm -rf commitlog/*; "+putBack), official.serveAtOnce, hasRows),
			steps("a restore that removes the link", official.serve, fill, mistake, inHome("rm -rf commitlog; mkdir commitlog; "+putBack),
				official.refuses("only a link"), official.serve, hasRows, isLinked),
			steps("a killed folder that is unpacked alone", official.serve, fill, inHome("tar cf /tmp/saved data; rm -rf *; tar xf /tmp/saved"),
				official.serveAtOnce, hasRows, isLinked),
			steps("wiped_volume_hides_commit_log", linked.serve, fill, stop, inHome("rm -rf data/*"), official.serve, fill, mistake,
				inHome("rm -rf commitlog/*; "+putBack), official.serveAtOnce, hasRows),
			steps("a setting that names the link", official.serve, fill, named.serveAtOnce, hasRows, inHome("rm -r data"), named.serveAtOnce, fill,
				official.serveAtOnce, hasRows, isLinked),
			steps("a script that makes the log's folder", inHome("mkdir commitlog"), official.serve, isLinked),
			steps("a volume for the log", logVolume.serve, fill, shell("ls "+home+"/commitlog/commitlog-*"), official.refuses("cannot find"),
				logVolume.serveAtOnce, hasRows, mistake, logVolume.offline("cd "+home+"; rm -rf commitlog/*; "+putBack), logVolume.serveAtOnce, hasRows),
			steps("a volume for the log of 0.4.0", logVolume.of("0.4.0").serve, fill, logVolume.serveAtOnce, hasRows, shell("not logged WARN")),
			steps("a volume that hides the log", official.serve, fill, logVolume.refuses("cannot find"), official.serveAtOnce, hasRows, stop,
				logVolume.serveAtOnce, addRow, official.refuses("cannot find"), logVolume.serveAtOnce, hasAdded),
			steps("refused_start_breaks_running_node", small.as("1000:1000").serve, fill, refusedBeside, shell("nodetool flush"), hasRows),
			steps("a refused name changes no owner", small.as("1000:1000").serve, official.with("HELENUS_CLUSTER_NAME=Other").refuses("does not match")),
		},
	}
}
