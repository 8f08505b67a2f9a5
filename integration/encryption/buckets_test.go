package encryption

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

// bucket is an S3 store in memory, with the rules that real buckets can have.
type bucket struct {
	*s3mem.Backend
	server http.Handler
	// retains forbids to replace or delete an object, and failsSums forbids to write the last object of an SSTable.
	retains, failsSums atomic.Bool
	// archived holds the keys of archived objects, and thawed says that they can be read.
	archived sync.Map
	thawed   atomic.Bool
}

// newBucket starts the store s3://bucket, and names it in the environment.
func (s *site) newBucket() *bucket {
	b := &bucket{Backend: s3mem.New()}
	s.must(b.CreateBucket("bucket"))
	b.server = gofakes3.New(b.Backend).Server()
	server := httptest.NewServer(b)
	s.Cleanup(server.Close)
	for name, value := range map[string]string{"ENDPOINT_URL": server.URL, "ACCESS_KEY_ID": "id", "SECRET_ACCESS_KEY": "key", "SESSION_TOKEN": "", "REGION": "here"} {
		s.Setenv("AWS_"+name, value)
	}
	return b
}

func (b *bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := strings.TrimPrefix(r.URL.Path, "/bucket/")
	_, missing := b.HeadObject("bucket", key)
	switch _, archived := b.archived.Load(key); {
	case r.Method != http.MethodGet && (b.retains.Load() && missing == nil || b.failsSums.Load() && strings.Contains(key, "sha256.json")):
		http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
	case archived && r.Method == http.MethodGet && !b.thawed.Load():
		http.Error(w, "<Error><Code>InvalidObjectState</Code></Error>", http.StatusForbidden)
	case key == "":
		objects, _ := b.ListBucket("bucket", &gofakes3.Prefix{HasPrefix: true, Prefix: r.FormValue("prefix")}, gofakes3.ListBucketPage{}) // the bucket exists
		fmt.Fprint(w, "<ListBucketResult>")
		for _, o := range objects.Contents {
			class := "STANDARD"
			if _, archived := b.archived.Load(o.Key); archived {
				class = "GLACIER"
			}
			fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size><StorageClass>%s</StorageClass></Contents>", o.Key, o.Size, class)
		}
		fmt.Fprint(w, "</ListBucketResult>")
	default:
		b.server.ServeHTTP(w, r)
	}
}

// TestRulesOfBucket makes backups into a bucket that lets no object be replaced, and that archives the data files twice.
func TestRulesOfBucket(t *testing.T) {
	const store = " s3://bucket/shop --encrypt node.key"
	s := newSite(t)
	b := s.newBucket()
	b.retains.Store(true)
	s.start()
	s.write(10)
	b.failsSums.Store(true)
	s.refuses("backup HOST --name january"+store, "Continue it")
	b.failsSums.Store(false)
	s.helenus("backup HOST --name january" + store)
	for _, name := range []string{"february", "march"} {
		objects, err := b.ListBucket("bucket", nil, gofakes3.ListBucketPage{})
		s.must(err)
		for _, o := range objects.Contents {
			if strings.Contains(o.Key, "Data.db") {
				b.archived.Store(o.Key, true)
			}
		}
		s.helenus("backup HOST --name "+name+store, "has archived 1 SSTables")
		s.helenus("backup verify" + store)
	}
	s.becomeNewCluster()
	s.refuses("restore HOST --name january"+store, "is archived", "Nothing was changed")
	b.thawed.Store(true)
	s.helenus("restore HOST --once --name january"+store, "is restored")
	s.helenus("restore HOST --once"+store, "Nothing was changed")
	s.checkRows(s.node.Address)

	b.thawed.Store(false)
	b.retains.Store(false)
	s.helenus("backup remove --name january" + store)
	s.helenus("backup verify"+store, "march is intact")
}

func (s *site) becomeNewCluster() {
	s.kill()
	s.must(os.RemoveAll(s.path("data")))
	s.start()
}

// TestCatalog keeps plain backups and those of two keys in one store. No command may act as if the others were not there.
func TestCatalog(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.files("a.key", "b.key")
	s.start()
	s.write(10)
	s.helenus("backup store HOST --name monday --encrypt a.key")
	s.helenus("backup store HOST --name tuesday --plain", "monday")
	s.helenus("backup list store --encrypt b.key", "monday", "tuesday", "plain")
	s.refuses("backup verify store --name monday --encrypt b.key", "monday is encrypted with key-")
	s.helenus("restore store HOST --once --encrypt b.key", "Nothing was changed")

	s.becomeNewCluster()
	s.refuses("restore store HOST --once --encrypt a.key", "the newer backup tuesday is plain")
	s.helenus("backup remove store --name tuesday")
	s.helenus("restore store HOST --once --encrypt a.key", "monday is restored")
	s.helenus("restore store HOST --once --encrypt b.key", "Nothing was changed")
	s.helenus("backup store HOST --name wednesday --encrypt b.key")
	s.refuses("restore store HOST --merge --encrypt a.key", "the newer backup wednesday")

	// Version 0.1.0 has written neither the catalog nor plain records of restores.
	// Its encrypted record is recognized by its name.
	s.must(os.RemoveAll(s.path("store/encrypted/catalog")))
	records, err := filepath.Glob(s.path("store/restores/*.json"))
	s.must(err)
	keys, err := filepath.Glob(s.path("store/encrypted/key-*"))
	s.must(err)
	s.must(os.Rename(records[0], records[0]+".age"))
	s.must(os.Rename(s.path("store/restores"), filepath.Join(keys[0], "restores")))
	s.helenus("restore store HOST --once --encrypt node.key", "Nothing was changed", "time unknown")
}

func TestAgeOfBackup(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start()
	s.write(3)
	if s.helenus("backup store HOST --plain --name roles --keyspace system_auth"); strings.Contains(s.get("/metrics"), "backup_age") {
		t.Error("a backup without the users' rows counts")
	}
	s.helenus("backup store HOST --encrypt node.key")
	s.restart()
	s.refuses("nodetool checkup", "ok       backup       The last complete backup is")
	s.checkMetric("backup_age_seconds", `\d+`)
	key := regexp.MustCompile(`key-\w+`).FindString(s.helenus("nodetool vitals", "backup_age: "))
	s.configure(s.files("new.key", "node.key"))
	s.helenus("nodetool reloadencryption")
	s.helenus("nodetool reencrypt", "Backups were encrypted with "+key)
}
