package java

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

var jvm = flag.String("jvm", "", "the program java of a JDK 17, to judge new random bodies about dates and numbers")

const jvmRecording = "testdata/jvm.txt"

// spellOut gives the classes their packages. Bodies are written and recorded without those.
func spellOut(body string) string {
	loadLibrary()
	return className.ReplaceAllStringFunc(body, func(word string) string {
		i := slices.IndexFunc(classes, func(c *class) bool { return c.simple == word[1:] && strings.HasPrefix(c.name, "java.") })
		if i < 0 || word[0] == '"' || word[0] == '.' {
			return word
		}
		return word[:1] + classes[i].name
	})
}

// answerTo returns the result of a body, or the class of its exception. refusal says that Helenus does not support it.
func answerTo(t *testing.T, body string) (answer string, refusal bool) {
	p, err := Compile(plainSignature, "try { "+spellOut(body)+` } catch (Exception e) { return "throws " + e.getClass().getName(); }`)
	var v []byte
	if err == nil {
		v, err = p.Call(&Host{}, [][]byte{{}})
	}
	if err == nil {
		return string(v), false
	}
	if e, ok := errors.AsType[*syntax.Error](err); !strings.Contains(err.Error(), "Helenus does not support") || ok && !e.Unsupported {
		t.Errorf("%s: %v", body, err)
	}
	return err.Error(), true
}

// TestDatesAndNumbers compares with what Java 17 made of random bodies. With -jvm it asks one about new bodies, of which
// Helenus may refuse a few. The recording has none of those.
func TestDatesAndNumbers(t *testing.T) {
	if *jvm != "" {
		judgeByJVM(t)
		return
	}
	lines := strings.Split(strings.TrimSpace(string(must(os.ReadFile(jvmRecording)))), "\n")
	for _, line := range lines {
		body, want, _ := strings.Cut(line, "\t")
		if got, _ := answerTo(t, body); got != must(strconv.Unquote(want)) {
			t.Errorf("%s\n got %q\nwant %s", body, got, want)
		}
	}
	if len(lines) < 1000 {
		t.Errorf("%d bodies are recorded", len(lines))
	}
}

func judgeByJVM(t *testing.T) {
	g := newDateGenerator(*seed)
	all := make([]string, *bodies)
	for i := range all {
		all[i] = g.body(i)
	}
	var kept []string
	refusals, thrown := map[string]int{}, 0
	for i, want := range askJVM(t, all) {
		switch got, refusal := answerTo(t, all[i]); {
		case refusal:
			_, what, _ := strings.Cut(got, "support ")
			refusals[what]++
		case got != want:
			t.Errorf("%s\n got %q\nwant %q", all[i], got, want)
		case len(kept) < *keep:
			kept = append(kept, all[i]+"\t"+strconv.Quote(want))
		}
		if strings.HasPrefix(want, "throws ") {
			thrown++
		}
	}
	t.Logf("%d bodies, of which %d throw; refused: %v", len(all), thrown, refusals)
	if *keep > 0 {
		if err := os.WriteFile(jvmRecording, []byte(strings.Join(kept, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// askJVM runs bodies in a program that prints a line for each.
func askJVM(t *testing.T, all []string) []string {
	const perClass = 200
	var source strings.Builder
	fmt.Fprintf(&source, `import java.util.*;
public class Judge { public static void main(String[] args) throws Exception { StringBuilder out = new StringBuilder();
  for (int i = 0; i < %d; i++) {
    try { out.append(Class.forName("Bodies" + i / %d).getDeclaredMethod("f" + i).invoke(null)); }
    catch (java.lang.reflect.InvocationTargetException e) { out.append("throws " + e.getCause().getClass().getName()); }
    out.append('\n');
  }
  System.out.write(out.toString().getBytes("UTF-8")); System.out.flush(); }
`, len(all), perClass)
	for i, body := range all {
		if i%perClass == 0 {
			fmt.Fprintf(&source, "} class Bodies%d {\n", i/perClass)
		}
		fmt.Fprintf(&source, "static String f%d() throws Exception { %s }\n", i, spellOut(body))
	}
	file := filepath.Join(t.TempDir(), "Judge.java")
	if err := os.WriteFile(file, []byte(source.String()+"}"), 0o644); err != nil {
		t.Fatal(err)
	}
	java := exec.CommandContext(t.Context(), *jvm, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dfile.encoding=UTF-8", "-Duser.timezone=UTC",
		"-Duser.language=en", "-Duser.country=", file)
	java.Stderr = os.Stderr
	return strings.Split(string(must(java.Output())), "\n")[:len(all)]
}
