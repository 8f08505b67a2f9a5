//go:build outside

package encryption

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestRealStores takes backups through their life in each kind of store. The servers have fixed ports, because the network is the test's own.
func TestRealStores(t *testing.T) {
	start.Isolated(t, func(t *testing.T) {
		startMinIO(t)
		startAzurite(t)
		for _, store := range []string{"directory", "s3://bucket/shop", "s3://bucket/sse --s3-sse-kms-key mine", "az://backups/shop"} {
			for _, kind := range []string{"plain", "encrypted"} {
				t.Run(store+" "+kind, func(t *testing.T) {
					s := newSite(t)
					if kind == "plain" {
						s.configure("[plain]")
						s.lifeOfBackups(store)
					} else {
						s.lifeOfBackups(store + " --encrypt node.key")
					}
				})
			}
		}
	})
}

// serve runs a server until the test ends. It returns when the function "prepare" has succeeded.
func serve(t *testing.T, prepare func() error, line string, env ...string) {
	words := strings.Fields(line)
	cmd := exec.Command(words[0], words[1:]...)
	cmd.Dir, cmd.Env, cmd.Stderr = t.TempDir(), append(os.Environ(), env...), os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
	})
	harness.AwaitSuccess(t, prepare)
}

var testKey = base64.StdEncoding.EncodeToString([]byte("thirty-two bytes only for a test"))

func startMinIO(t *testing.T) {
	const address, id = "127.0.0.1:9000", "operator"
	t.Setenv("AWS_ENDPOINT_URL", "http://"+address)
	t.Setenv("AWS_ACCESS_KEY_ID", id)
	t.Setenv("AWS_SECRET_ACCESS_KEY", testKey)
	serve(t, func() error {
		client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(id, testKey, "")})
		if err != nil {
			return err
		}
		return client.MakeBucket(t.Context(), "bucket", minio.MakeBucketOptions{})
	}, "minio server --quiet --address "+address+" objects",
		"MINIO_ROOT_USER="+id, "MINIO_ROOT_PASSWORD="+testKey, "MINIO_KMS_SECRET_KEY=mine:"+testKey, "MINIO_BROWSER=off", "MINIO_UPDATE=off")
}

const azurite = "http://127.0.0.1:10000/account"

func azureContainer() (*container.Client, error) {
	return container.NewClientFromConnectionString("AccountName=account;AccountKey="+testKey+";BlobEndpoint="+azurite, "backups", nil)
}

// snapshotBlobs gives each blob a snapshot, as a company's own protection of its storage may do.
func (s *site) snapshotBlobs() {
	client, err := azureContainer()
	s.must(err)
	page, err := client.NewListBlobsFlatPager(nil).NextPage(s.Context())
	s.must(err)
	for _, blob := range page.Segment.BlobItems {
		_, err := client.NewBlobClient(*blob.Name).CreateSnapshot(s.Context(), nil)
		s.must(err)
	}
}

func startAzurite(t *testing.T) {
	t.Setenv("AZURE_STORAGE_SERVICE_ENDPOINT", azurite)
	t.Setenv("AZURE_STORAGE_ACCOUNT", "account")
	t.Setenv("AZURE_STORAGE_KEY", testKey)
	serve(t, func() error {
		client, err := azureContainer()
		if err == nil {
			_, err = client.Create(t.Context(), nil)
		}
		return err
	}, "azurite-blob --silent --disableTelemetry --skipApiVersionCheck --blobHost 127.0.0.1 --blobPort 10000", "AZURITE_ACCOUNTS=account:"+testKey)
}

func (s *site) lifeOfBackups(store string) {
	s.start()
	s.write(100)
	s.writeLarge()
	s.killAtSecondSSTable("backup --name monday " + store)
	s.helenus("backup list "+store, "incomplete")
	s.refuses("restore HOST --name monday "+store, "not complete")
	s.helenus("backup HOST --name monday "+store, "is complete", ", 1 were there already")
	s.write(10)
	s.helenus("nodetool flush")
	s.helenus("nodetool compact shop items")
	s.helenus("backup HOST --name tuesday --verify --keep 2 " + store)
	s.helenus("backup verify --name monday "+store, "is intact")
	s.write(10)
	s.snapshotBlobs()
	s.helenus("backup HOST --name wednesday --keep 2 "+store, "1 SSTables copied", "Backup monday is removed")
	s.helenus("backup verify --name tuesday "+store, "is intact")
	s.query(s.node.Address, "DROP KEYSPACE shop")
	s.killAtSecondSSTable("restore " + store)
	s.helenus("restore HOST "+store, "Backup wednesday is restored")
	s.checkRows(s.node.Address)
	s.checkLarge()
}

// killAtSecondSSTable runs a command that copies one SSTable at a time, and kills it when it comes to the second Data.db.
func (s *site) killAtSecondSSTable(line string) {
	var seen atomic.Int32
	process := make(chan *os.Process, 1)
	node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.1:" + s.admin})
	between := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.RawQuery, "Data.db") && seen.Add(1) == 2 {
			_ = (<-process).Kill() // the exit code shows a failure
			return
		}
		node.ServeHTTP(w, r)
	}))
	defer between.Close()
	cmd, err := start.Command(strings.Fields(fmt.Sprint(line, " --jobs 1 --host ", between.Listener.Addr()))...)
	s.must(err)
	cmd.Dir, cmd.Stderr, cmd.Env = s.dir, s.Output(), append(os.Environ(), "TMPDIR="+s.dir)
	s.must(cmd.Start())
	process <- cmd.Process
	if err := cmd.Wait(); cmd.ProcessState.Exited() {
		s.Fatalf("%s was not killed: %v", line, err)
	}
}
