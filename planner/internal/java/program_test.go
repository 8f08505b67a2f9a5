package java

import (
	"errors"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

var plainSignature = Signature{Names: []string{"s"}, Args: []*types.Type{types.TText}, Returns: types.TText}

// counted returns a host that ends a call after some pauses, so that no test depends on the clock.
func counted(pauses int) *Host {
	return &Host{Pause: func(time.Duration) error {
		if pauses--; pauses < 0 {
			return ErrTimeout
		}
		return nil
	}}
}

func call(t *testing.T, h *Host, body string) (string, error) {
	t.Helper()
	p, err := Compile(plainSignature, body)
	if err != nil {
		t.Fatalf("%.200s: %v", body, err)
	}
	v, err := p.Call(h, [][]byte{[]byte("ab")})
	return string(v), err
}

// TestLanguage has what the generator of TestJudged does not write. Java 17 gives the same results.
func TestLanguage(t *testing.T) {
	for body, want := range map[string]string{
		`Integer a = 127, b = 127, c = 128, d = 128; return (a == b) + " " + (c == d) + " " + (c <= d);`:                                           "true false true",
		`final String a = "a"; return (a + "b" == "ab") + " " + (s == "ab");`:                                                                      "true false",
		`int n = 0; out: for (int i = 0; i < 3; i++) for (;;) { n++; if (i == 1) break out; continue out; } return "" + n;`:                        "2",
		`int n = 1; try { try { return "" + n++; } finally { n += 10; } } finally { s = "" + n; }`:                                                 "1",
		`for (;;) try { throw new Error(); } finally { break; } return s;`:                                                                         "ab",
		`int[][] a = new int[2][3], b = {{1}, {}}; int i = 0; a[i++][i++] += ++i + b[0][0]; return Arrays.toString(a[0]);`:                         "[0, 4, 0]",
		`var m = new HashMap<String, List<Integer>>(); m.put(s, new ArrayList<>()); m.get(s).add(1); for (var e : m.entrySet()) s += e; return s;`: "abab=[1]",
		`char c = 'a'; c += 1.5; byte b = (byte) 200; return c + "" + (c + 1) + (true ? c : 0) + (b >>> 28) + 0b1_0 + 010 + '\101';`:               "b99b1528A",
		`Object o = true ? 1 : 2.0; long n = 1 << 33L; return o + " " + n + " " + (0.1f + 0.2f) + " " + 5 % -3 + -5 / 2;`:                          "1.0 2 0.3 2-2",
		`try { return s.substring(3); } catch (Exception e) { try { throw e; } catch (RuntimeException x) { return x.getMessage(); } }`:            "begin 3, end 2, length 2",
		`Map<Integer, String> m = new HashMap<>(); for (int i = 0; i < 6; i++) m.put(i * 11, ""); return m.keySet().toString();`:                   "[0, 33, 22, 55, 11, 44]",
		`List<Integer> l = new ArrayList<Integer>(List.of(1, 2, 3)); l.subList(0, 1).clear(); l.remove(Integer.valueOf(3)); return "" + l;`:        "[2]",
		`return Math.log10(1000) + " " + Math.pow(1.1, 10) + " " + Math.sin(Math.PI);`:                                                             "3.0 2.5937424601000023 1.2246467991473532E-16",
		`return new Date(-14831769600000L) + "";`: "Mon Dec 23 00:00:00 UTC 1499",
	} {
		if got, err := call(t, &Host{}, body); got != want || err != nil {
			t.Errorf("%s\n got %q, %v\nwant %q", body, got, err, want)
		}
	}
}

func TestOutsideOfSubset(t *testing.T) {
	for body, want := range map[string]string{
		"\n\nreturn new java.text.MessageFormat(s).format(1);":           "Line 3: java.text.MessageFormat cannot be resolved to a type",
		`return new java.text.DecimalFormat("¤0").format(1);`:            "Line 1: Helenus does not support the sign for a currency in a pattern",
		`java.time.format.DateTimeFormatter.ofPattern("h B"); return s;`: "Line 1: Helenus does not support B in a pattern of DateTimeFormatter",
		"return java.nio.file.Files.readString(s);":                      "Line 1: java.nio.file.Files cannot be resolved",
		"Thread.sleep(1); return s;":                                     "Line 1: Thread cannot be resolved",
		"return System.getenv(s);":                                       "Line 1: The method getenv(String) is undefined for the type System",
		"return Class.forName(s).getName();":                             "Line 1: The method forName(String) is undefined for the type Class",
		"List.of(s).forEach(x -> {});":                                   "Line 1: Lambdas and method references are not supported",
		"return new Object() { }.toString();":                            "Line 1: Anonymous classes are not supported",
		`return String.format("%tY", 1L);`:                               "Line 1: Helenus does not support %t in a format",
		`return s.replaceAll("(?x) a", s);`:                              "Line 1: Helenus does not support (?x) in a regular expression",
	} {
		_, err := Compile(plainSignature, body)
		if e, ok := errors.AsType[*syntax.Error](err); !ok || !e.Unsupported || e.Error() != want {
			t.Errorf("%s\n got %v\nwant %s", body, err, want)
		}
	}
}

func TestBounds(t *testing.T) {
	for body, want := range map[string]error{
		`while (true) { }`: ErrTimeout,
		`for (;;) try { for (;;) { } } catch (Throwable e) { } finally { continue; }`:                   ErrTimeout,
		`return "" + "a".repeat(60).matches("(.*){1,30}b");`:                                            ErrTimeout,
		`s = "a".repeat(1 << 22); return "" + s.indexOf(s.substring(1 << 21) + "b");`:                   ErrTimeout,
		`Object o = s; for (int i = 0; i < 60; i++) o = Arrays.asList(o, o); return "" + o.hashCode();`: ErrTimeout,
		`Set<Object> h = new HashSet<>(); for (;;) h.add(new Object());`:                                ErrTimeout,
		`java.math.BigInteger n = java.math.BigInteger.TEN.pow(70000); for (;;) s = n.toString();`:      ErrTimeout,
		`for (;;) s += s;`: errHeap,
		`return "" + new long[Integer.MAX_VALUE].length;`:                                                                        errHeap,
		`return "" + new int[100000][100000].length;`:                                                                            errHeap,
		`try { return s.repeat(Integer.MAX_VALUE); } catch (Throwable e) { return s; }`:                                          errHeap,
		`var f = new java.text.DecimalFormat(); f.setMinimumFractionDigits(1 << 30); return f.format(java.math.BigDecimal.ONE);`: errHeap,
		`return new java.text.DecimalFormat("0").format(new java.math.BigDecimal("1e999999999"));`:                               errHeap,
		`return "" + java.time.format.DateTimeFormatter.ofPattern("d ".repeat(1 << 20));`:                                        errHeap,
		`return String.format("%999999999d", 1);`:                                                                                errHeap,
		`List<Object> l = new ArrayList<>(); for (;;) l.add(new byte[100000]);`:                                                  errHeap,
		`return new java.math.BigDecimal("1e-999999999").toPlainString();`:                                                       errHeap,
		`List<Object> a = new ArrayList<>(), b = new ArrayList<>(); a.add(b); b.add(a); return a.toString();`:                    errStack,
		`return "" + "a".repeat(100000).matches("(a|b)*");`:                                                                      errStack,
	} {
		pauses := 150
		if errors.Is(want, errHeap) { // a long copy pauses often
			pauses = 1000
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := call(t, counted(pauses), body)
		runtime.ReadMemStats(&after)
		if grown := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, want) || errors.Is(want, errHeap) && grown > 3*maxHeap {
			t.Errorf("%s: %v after %d MiB, want %v", body, err, grown>>20, want)
		}
	}
	if _, err := call(t, &Host{Limit: time.Millisecond}, `for (;;) { }`); !errors.Is(err, ErrTimeout) {
		t.Errorf("by the clock: %v", err)
	}
}

func TestLargeBodies(t *testing.T) {
	for _, body := range []string{
		"return " + strings.Repeat("(", 50_000), "return s" + strings.Repeat("+s", 50_000) + ";", strings.Repeat("{", 50_000), "return s" + strings.Repeat(".trim()", 20_000) + ";",
		strings.Repeat("List<", 20_000), "int" + strings.Repeat("[]", 50_000) + " a;", strings.Repeat("if (true) ; else ", 10_000), strings.Repeat(" ", 1<<20),
		"var a = 1;" + strings.Repeat("Map.of(", 20) + "a, a)" + strings.Repeat(".entrySet(), a)", 19) + " }",
	} {
		if _, err := Compile(plainSignature, body); err == nil {
			t.Errorf("%.40s was compiled", body)
		}
	}
}

// TestMemory shows that the request pays for what is live, and not for garbage.
func TestMemory(t *testing.T) {
	pool := ram.NewPool(4 << 20)
	var ledger ram.Ledger
	account := ledger.Open(pool)
	defer account.Close()
	tab := account.Tab()
	if got, err := call(t, &Host{Memory: &tab}, `for (int i = 0; i < 5000; i++) s += "xy"; return "" + s.length();`); got != "10002" || err != nil {
		t.Errorf("50 MB of garbage: %q, %v", got, err)
	}
	var used int64
	watch := &Host{Memory: &tab, Pause: func(time.Duration) error { used = max(used, pool.Used()); return nil }}
	if _, err := call(t, watch, `return "" + new byte[2 << 20].length;`); err != nil || used < 1<<20 {
		t.Errorf("%v with %d bytes of the pool", err, used)
	}
	if _, err := call(t, &Host{Memory: &tab}, `return "" + new byte[5 << 20].length;`); !errors.Is(err, errHeap) {
		t.Errorf("more than the pool: %v", err)
	}
}

func TestFoldCountsItsState(t *testing.T) {
	list := types.ListOf(types.TText, false)
	step := must(Compile(Signature{Names: []string{"l", "s"}, Args: []*types.Type{list, types.TText}, Returns: list}, `l.add(s + s); return l;`))
	f, row := NewFold(step, types.AppendCount(nil, 0)), [][]byte{make([]byte, 100_000)}
	for rows := 0; ; rows++ {
		if err := f.Add(&Host{}, row); err != nil {
			if live := rows * 400_000; !errors.Is(err, errHeap) || live < maxHeap/2 || live > maxHeap {
				t.Errorf("after %d rows: %v", rows, err)
			}
			return
		}
	}
}

// FuzzBody checks that a body is refused or runs within its bounds, without a panic or an error of our own.
func FuzzBody(f *testing.F) {
	g := newGenerator(7)
	for range 30 {
		f.Add(g.body(nil))
		f.Add(g.faultyBody())
	}
	f.Fuzz(func(t *testing.T, body string) {
		p, err := Compile(judged, body)
		if err != nil {
			return
		}
		for _, row := range rows {
			_, err := p.Call(counted(20), row)
			if _, thrown := errors.AsType[*Exception](err); err != nil && !thrown && !errors.Is(err, ErrTimeout) {
				t.Fatal(err)
			}
		}
	})
}

func BenchmarkCall(b *testing.B) {
	ints := []*types.Type{types.TInt, types.TInt}
	p, h := must(Compile(Signature{Names: []string{"a", "b"}, Args: ints, Returns: types.TInt}, `return a * 31 + Math.abs(b);`)), &Host{}
	args := [][]byte{types.AppendInt32(nil, 1000), types.AppendInt32(nil, -5)}
	b.ReportAllocs()
	for b.Loop() {
		must(p.Call(h, args))
	}
}
