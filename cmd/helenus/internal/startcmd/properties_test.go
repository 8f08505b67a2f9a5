package startcmd

import (
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// TestAggressiveProperty checks that the property which allows aggressive expiration is read.
func TestAggressiveProperty(t *testing.T) {
	for value, want := range map[string]bool{"true": true, "false": false} {
		var f Flags
		if err := f.define(nil, []string{aggressiveExpiration + "=" + value}); err != nil || f.AggressiveExpiration != want || len(f.warnings) > 0 {
			t.Errorf("%s gives %v, the warnings %q and the error %v", value, f.AggressiveExpiration, f.warnings, err)
		}
	}
}

// TestPropertiesOfFiles checks that a node warns of the same properties that it takes under cass-operator.
func TestPropertiesOfFiles(t *testing.T) {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, fstest.MapFS{
		"jvm17-server.options": {Data: []byte("-Dcassandra.storage_port=1\n#-Dcassandra.join_ring=false\n")},
		"cassandra-env.sh": {Data: []byte(`JVM_OPTS="-Dcassandra.initial_token=2 -Dcassandra.settings.cluster_name=a#b"
JVM_OPTS="$JVM_OPTS -Dcassandra.auto_bootstrap=true" # not -Dcassandra.join_ring=false`)},
	}))
	want := []string{"cassandra.storage_port=1", "cassandra.initial_token=2", "cassandra.settings.cluster_name=a#b", "cassandra.auto_bootstrap=true"}
	if got := fileProperties(dir); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	if got := unreadProperties(dir, want[:1]); len(got) != len(want)-1 {
		t.Errorf("the warnings are %q", got)
	}
}

func TestOptionProperties(t *testing.T) {
	t.Setenv("JVM_OPTS", `"-Xmx1G -Dcassandra.replace_address=10.0.0.1 -Da='b'"`)
	t.Setenv("JVM_EXTRA_OPTS", "-Da=c")
	if got := strings.Join(extraProperties(), " "); got != "cassandra.replace_address=10.0.0.1 a=b a=c" {
		t.Error(got)
	}
}
