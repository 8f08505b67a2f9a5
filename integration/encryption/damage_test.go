package encryption

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

func (s *site) put(name, text string) { s.must(os.WriteFile(s.path(name), []byte(text), 0o600)) }

// glob returns the paths that match a pattern, of which there must be some.
func (s *site) glob(pattern string) []string {
	s.Helper()
	names, err := filepath.Glob(s.path(pattern))
	if s.must(err); len(names) == 0 {
		s.Fatalf("nothing matches %s", pattern)
	}
	return names
}

// refusesStart starts the node, which must end with each of the given texts. It returns the node's words.
func (s *site) refusesStart(texts ...string) string {
	s.Helper()
	err := s.tryStart()
	if err == nil {
		s.Fatal("the node starts")
	}
	s.contains(err.Error(), texts...)
	return err.Error()
}

// TestDamagedArchive flips a bit in the second of three archived segments. The restore must name a time, and have no hole up to that time.
func TestDamagedArchive(t *testing.T) {
	t.Parallel()
	for _, keys := range []string{"plain", "encrypted"} {
		s := newSite(t)
		if keys == "plain" {
			s.configure("[plain]")
		}
		s.must(os.Mkdir(s.path("archive"), 0o700))
		s.put("commitlog_archiving.properties", "archive_command=cp %path "+s.path("archive")+"/%name")
		for _, rows := range []int{10, 300, 10} {
			s.start()
			s.write(rows)
			s.query(s.node.Address, "TRUNCATE shop.items")
			s.helenus("nodetool drain")
			s.kill()
		}
		largest, segments := "", s.contents("archive")
		for name, content := range segments {
			if len(content) > len(segments[largest]) {
				largest = name
			}
		}
		segment := segments[largest]
		for i := range 8 { // one byte alone may be the padding of a record
			segment[len(segment)/2+i] ^= 1
		}
		s.put("archive/"+largest, string(segment))
		restore := "restore_directories=" + s.path("archive") + "\n"
		s.put("commitlog_archiving.properties", restore)
		point := regexp.MustCompile(`restore_point_in_time=[\d: .]+`).FindString(s.refusesStart(largest+" is damaged", "No segment was applied"))
		s.put("commitlog_archiving.properties", restore+point)
		s.start()
		const truncated = 10 // the first TRUNCATE lies before the point in time
		if s.rows = truncated + s.query(s.node.Address, "SELECT k FROM shop.items"); s.rows < 50 || s.rows > 300 {
			t.Fatalf("%s: the rows up to %d are restored", keys, s.rows)
		}
		if s.checkRowsAfter(s.node.Address, truncated); keys == "encrypted" {
			keyless := newSite(t)
			keyless.configure("[plain]")
			keyless.put("commitlog_archiving.properties", restore)
			keyless.refusesStart("is encrypted with the key key-")
		}
	}
}

// TestEncryptedSnapshotOnPlainNode copies encrypted SSTables into a table's folder of a node that has never had a key.
func TestEncryptedSnapshotOnPlainNode(t *testing.T) {
	t.Parallel()
	from, s := newSite(t), newSite(t)
	from.start()
	from.write(10)
	from.helenus("nodetool snapshot -t monday shop")
	s.configure("[plain]")
	s.start()
	s.createSchema(s.node.Address)
	s.kill()
	s.must(os.CopyFS(s.glob("data/shop/items-*")[0], os.DirFS(from.glob("data/shop/items-*/snapshots/monday")[0])))
	s.refusesStart("is encrypted with the key key-")
	s.configure("[{file: " + from.path("node.key") + "}]")
	s.start()
	from.checkRows(s.node.Address)
}
