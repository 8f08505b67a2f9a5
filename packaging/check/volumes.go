package main

import (
	"errors"
	"os"
	"path/filepath"
)

func (b box) old() box { b.version = "0.3.0"; return b }

func (b box) of(version string) box { b.version = version; return b }

func (b box) at(path string) box { b.path = path; return b }

func (b box) as(user string) box { b.user = user; return b }

func (b box) with(env ...string) box { b.env = env; return b }

func (b box) having(files map[string]string) box { b.files = files; return b }

// unpackCassandra puts the folder of a drained Cassandra into the volume, as the official image leaves it.
func unpackCassandra(v *testVolume) error {
	return errors.Join(command("tar", "-xzf", "../cmd/helenus/testdata/drained.tar.gz", "-C", v.dir), command("chown", "-R", "999:999", v.dir))
}

// putScript writes the file 1.sh into the volume, without the permission to execute it.
func putScript(text string) func(*testVolume) error {
	return func(v *testVolume) error { return os.WriteFile(filepath.Join(v.dir, "1.sh"), []byte(text), 0o644) }
}

// steps returns a use that runs steps with a new volume.
func (c changes) steps(name string, steps ...func(*testVolume) error) use {
	return use{name, func(*engine) error { return c.onVolume(steps...) }}
}

// cases returns the uses of a volume by several containers, by the tag that they concern.
func (c changes) cases() map[string][]use {
	const home, initDir = "/var/lib/cassandra", "/docker-entrypoint-initdb.d"
	var (
		small, official, bitnami = box{tag: "small", path: home}, box{tag: "cassandra", path: home}, box{tag: "bitnami", path: "/bitnami"}

		password  = "CASSANDRA_PASSWORD=cassandra"
		quoted    = official.with("CASSANDRA_CLUSTER_NAME='Shop cluster'")
		encrypted = official.with("HELENUS_ENCRYPTION_AT_REST={keys: [{file: "+home+"/key}]}", "HELENUS_INIT_DIR="+initDir)
		schema    = map[string]string{initDir + "/1.cql": script}
		chart     = bitnami.with("CASSANDRA_CLUSTER_NAME=cassandra", "CASSANDRA_NUM_TOKENS=8", "CASSANDRA_ENDPOINT_SNITCH=SimpleSnitch",
			"CASSANDRA_DATACENTER=dc1", "CASSANDRA_RACK=rack1")
		mounted = chart.having(map[string]string{
			"/bitnami/cassandra/conf/cassandra.yaml":              "cluster_name: Shop\nnum_tokens: 4\nendpoint_snitch: GossipingPropertyFileSnitch\n",
			"/bitnami/cassandra/conf/cassandra-rackdc.properties": "dc=north\nrack=left\n",
		}).as("0")
	)
	identity := func(want string) func(*testVolume) error {
		return shell(`cql 'SELECT cluster_name, data_center, rack, collection_count(tokens) FROM system.local' | tr -d ' ' | grep -Fx "` + want + `"`)
	}
	steps := c.steps
	const (
		snapshot = "nodetool snapshot -t good k\n"
		copying  = "cat " + home + "/data/k/t-*/snapshots/good/* >/dev/null"
		indexed  = "cql 'ALTER TABLE k.t ADD n int; CREATE INDEX ON k.t (n)'\n"
		closed   = "needs -u cassandra -p cassandra"
	)
	imported := shell("cql 'SELECT * FROM shop.plain' | grep '^([1-9][0-9]* rows)'")
	return map[string][]use{
		"small": {
			steps("init_files_added_later, which only warns", small.serve, small.having(schema).serve, shell("logged '1.cql has never run'; not loaded")),
			steps("a folder that was set aside", small.serve, fill, shell("nodetool drain"), small.offline("cd "+home+"; mv data data.old"), small.serve,
				shell("not loaded; logged 'data.old holds another database'; test ! -L "+home+"/data/commitlog")),
			steps("clutter in Cassandra's folder", small.at("/bitnami").having(map[string]string{home + "/data/.gitkeep": ""}).serve,
				shell("not logged 'has data'; not logged 'has none'; test -e /bitnami/cassandra/data/data/metadata.log")),
			steps("another service's closed folder", small.at("/bitnami").offline("mkdir -m 700 /bitnami/data; touch /bitnami/data/PG_VERSION; chown -R 1001 /bitnami/data"),
				small.at("/bitnami").as("1234").refuses("If that folder is another program's, set HELENUS_DATA_DIR"),
				small.at("/bitnami").serveAtOnce, shell("not logged /bitnami/data; [ $(stat -c %u /bitnami/data) = 1001 ]")),
			steps("root hands over the log beside the data", bitnami.of("0.4.0").at("/bitnami/cassandra/data").as("1234").serve, fill,
				small.at("/bitnami/cassandra").serveAtOnce, hasRows),
			steps("a second node in a folder of its own", small.serve, fill, small.with("HELENUS_DATA_DIR="+home+"/two").serve, shell("not loaded")),
			steps("a chosen folder above the data", small.serve, fill, small.with("HELENUS_DATA_DIR="+home).serve, hasRows),
			steps("a copy of the data folder alone", small.serve, fill, small.offline("cd "+home+"; mkdir far; cp -a data far; rm -r data"),
				small.offline("timeout 60 helenus start --data-dir "+home+"/far/data & until cqlsh -e '"+written+"'; do kill -0 $!; sleep 0.3; done")),
		},
		"cassandra": {
			steps("an encrypted volume", official.offline("helenus keygen "+home+"/key"), encrypted.serve, fill, encrypted.serve, hasRows,
				shell("nodetool reencrypt; not logged WARN; not grep -r -e logged -e written "+home+"/data "+home+"/commitlog")),
			steps("moved_volume_gets_second_database", bitnami.serve, fill, official.serve, hasRows),
			steps("two databases", bitnami.old().serve, official.old().serve, fill, official.serve, hasRows, shell("logged 'holds another database'")),
			steps("two databases in other places", bitnami.old().as("1234").serve, fill, official.old().as("1234").serve,
				official.at("/bitnami").as("1234").serve, hasRows, shell("logged '/bitnami/data holds another database'")),
			steps("new_tag_turns_logins_off", small.old().with(password).serve, official.with(password).serve, shell(closed), official.serve, shell(closed),
				official.with("HELENUS_AUTHENTICATOR=AllowAllAuthenticator").serve, shell("login=; cql 'SHOW HOST'")),
			steps("import_advice_is_a_dead_end", unpackCassandra, official.with("CASSANDRA_CLUSTER_NAME=Ann's", "CASSANDRA_NUM_TOKENS=4",
				"HELENUS_COMMITLOG_DIRECTORY="+home+"/commitlog").serve, imported),
			steps("an import beside a wiped folder", official.with("HELENUS_DATA_DIR="+home+"/helenus-data").serve, fill,
				official.refuses("has one from an import"), official.serve, hasRows),
			steps("the commit log of a mounted data folder", official.at(home+"/data").serve, fill, official.at(home+"/data").serve, hasRows,
				shell("not logged WARN")),
			steps("data_closed_to_other_users", official.serve, fill, shell(snapshot),
				official.as("1000:1000").offline(copying+"; test ! -r "+home+"/data/metadata.log; not cat "+home+"/commitlog/*")),
			steps("the places and modes of an earlier volume", official.old().serve, official.serve, fill, shell("not logged WARN; test -L "+home+
				"/commitlog; [ -z \"$(find "+home+"/data -perm /044)\" ]; not gives 'SELECT role FROM system_auth.roles' cassandra")),
			steps("quotes_stay_in_variables", quoted.with(quoted.env[0], `CASSANDRA_ENDPOINT_SNITCH="GossipingPropertyFileSnitch"`).serve,
				identity("Shopcluster|dc1|rack1|16")),
			steps("the quotes of an earlier volume", quoted.old().serve, quoted.serve, identity("'Shopcluster'|datacenter1|rack1|16")),
		},
		"bitnami": {
			steps("unreadable_volume_counts_as_empty", small.old().serve, fill, bitnami.at(home).serve, hasRows),
			steps("moved_volume_gets_second_database", official.serve, fill, bitnami.as("0").serve, hasRows),
			steps("bitnami_leaves_mounted_volume_unused", bitnami.at(home).serve, fill, bitnami.at(home).serve, hasRows),
			// An engine gives a new volume the owner and the mode of the image's folder.
			steps("a backup by the image's user", bitnami.serve, fill, shell("helenus backup /backups")),
			steps("a volume with other files", bitnami.at(home).offline("touch "+home+"/notes"), bitnami.at(home).serve,
				shell("logged 'the volume at "+home+" is unused'")),
			steps("import_advice_is_a_dead_end", unpackCassandra, bitnami.at("/bitnami/cassandra/data").serve, imported),
			steps("chart_variables_beat_mounted_files", mounted.serve, mounted.serve, identity("Shop|north|left|4"),
				shell("for v in CLUSTER_NAME NUM_TOKENS ENDPOINT_SNITCH DATACENTER RACK; do logged \"$v has no effect, because\"; done")),
			steps("mounted files beside an earlier volume", mounted.old().serve, mounted.serve, identity("cassandra|datacenter1|rack1|8")),
			steps("mounted files that come later", chart.as("0").serve, mounted.serve, identity("cassandra|datacenter1|rack1|8")),
			steps("defaults_of_cassandra_latest", bitnami.serve, bitnami.serve, fill,
				shell(indexed+"await cql 'SELECT id FROM k.t WHERE n > 3'; gives 'DESCRIBE TABLE k.t' Unified; not logged WARN")),
			steps("the defaults of an earlier volume", bitnami.old().serve, bitnami.serve, fill,
				shell(indexed+"gives 'DESCRIBE TABLE k.t' SizeTiered; not gives 'DESCRIBE TABLE k.t' 'USING'")),
			// A second run of the file would fail.
			steps("init_files_added_later", bitnami.serve, bitnami.having(schema).serve, shell("loaded"), bitnami.having(schema).serve,
				shell("not logged 1.cql")),
			steps("init files beside an earlier volume", bitnami.old().serve, bitnami.having(schema).serve, shell("not loaded; logged '1.cql is not run'")),
			steps("init_script_lacks_bitnami_shell",
				putScript("set -eu\ninfo Loading\nwait_for_cql_access\nwait_for_nodetool_up\necho \""+script+"\" | cassandra_execute \"$DB_USER\" \"$DB_PASSWORD\"\n"),
				bitnami.at(initDir).serve, shell("loaded")),
		},
	}
}
