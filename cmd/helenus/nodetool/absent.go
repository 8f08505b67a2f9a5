package nodetool

import (
	"errors"
	"strings"
)

// absent maps the unsupported verbs of Cassandra's nodetool to the reason, so that users do not suspect a typo. Source:
// nodetool help of Cassandra 5.0.6.
var absent = reasons(map[string]string{
	"a node joins, and goes on with it after a restart, by itself":                             `bootstrap join`,
	"tokens of a node do not change while it is in the ring":                                   `move`,
	"data are copied as fast as reads allow":                                                   `getinterdcstreamthroughput getstreamthroughput setinterdcstreamthroughput setstreamthroughput`,
	"a node that is to end gets SIGTERM, which answers its clients and puts all on disk first": `stopdaemon`,
	"seeds are read when a node starts":                                                        `getseeds reloadseeds`,
	"schema changes are one log, in which no node can fall out of step":                        `reloadlocalschema resetlocalschema`,
	"there is no audit log":                                                                    `disableauditlog enableauditlog getauditlog`,
	"there is no log of full queries":                                                          `disablefullquerylog enablefullquerylog getfullquerylog resetfullquerylog`,
	"addresses of clients are in no groups": `cidrfilteringstats dropcidrgroup getcidrgroupsofip invalidatecidrpermissionscache listcidrgroups
		reloadcidrgroupscache updatecidrgroup`,
	"there is no JVM":       `gcstats sjk invalidatejmxpermissionscache`,
	"there are no triggers": `reloadtriggers`,
	"it is set in cassandra.yaml, and read when a node starts": `disablebackup enablebackup statusbackup disableoldprotocolversions enableoldprotocolversions
		getcolumnindexsize setcolumnindexsize getdefaultrf setdefaultrf setcachecapacity setcachekeystosave`,
	"": `rebuild relocatesstables checktokenmetadata clientstats datapaths getauthcacheconfig getbatchlogreplaythrottle getconcurrency getconcurrentviewbuilders getsnapshotthrottle
		gettraceprobability profileload invalidatecountercache invalidatecredentialscache invalidatenetworkpermissionscache invalidatepermissionscache
		invalidaterolescache rangekeysample rebuild_index recompress_sstables refreshsizeestimates replaybatchlog setauthcacheconfig
		setbatchlogreplaythrottle setcompactionthreshold setconcurrency setconcurrentviewbuilders setsnapshotthrottle
		settraceprobability toppartitions viewbuildstatus`,
})

// reasons turns lists of verbs by reason into reasons by verb.
func reasons(lists map[string]string) map[string]string {
	m := map[string]string{}
	for why, verbs := range lists {
		for name := range strings.FieldsSeq(verbs) {
			m[name] = why
		}
	}
	return m
}

// absence returns the error for an unsupported verb, or nil for any other word.
func absence(name string) error {
	why, ok := absent[name]
	if !ok {
		return nil
	}
	if why != "" {
		why = ": " + why
	}
	return errors.New(name + " is not supported" + why)
}
