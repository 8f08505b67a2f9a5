package redact

import (
	"log/slog"
	"strings"
	"testing"
)

func TestHide(t *testing.T) {
	for _, hiding := range []bool{false, true} {
		var out strings.Builder
		log := slog.New(Hide(slog.NewTextHandler(&out, nil), func() bool { return hiding })).With(slog.Int("node", 1))
		log.WarnContext(Quoting("A row is large"), "The row alice is large", slog.String("table", "people"), slog.String("key", "alice"))
		log.Warn("The disk is full", slog.String("folder", "data"))
		text := out.String()
		if strings.Contains(text, "alice") == hiding || strings.Contains(text, "A row is large") != hiding ||
			!strings.Contains(text, "table=people") || !strings.Contains(text, "folder=data") {
			t.Errorf("hiding %v:\n%s", hiding, text)
		}
	}
}

func TestForeignTextIsRemoved(t *testing.T) {
	if got := WithoutValues("getkey: exit status 1: " + Foreign("\" done\n+ TOKEN=zqx")); got != "getkey: exit status 1: "+Hidden {
		t.Error(got)
	}
}
