package java

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// generator writes random bodies from the library's declarations, so that a new member is tested without more work.
type generator struct {
	*rand.Rand
	vars    []local
	made    int
	inLoop  bool
	members map[*class][]*method // by the class of their result; nil for primitives and variables
	all     []*method
}

type local struct {
	name  string
	t     *typ
	fixed bool
}

// unrepeatable matches the members whose results differ from call to call, or from machine to machine.
var unrepeatable = regexp.MustCompile(`\.(now|random\w*|currentTimeMillis|nanoTime|getInstance|systemDefault|getID|toZoneId|printStackTrace|getMessage|getLocalizedMessage)\(|` +
	`^(Date|Random|Object)\.new\(\)|^GregorianCalendar\.|^(Set|Map)\.of|^(Object|Class|UDFContext|Comparable|Iterable)\.|Exception\.|^(Throwable|Error)\.|\.getBytes\(\)|^String\.new\(byte`)

// hasOwnGenerator matches the members that need fitting patterns or fields, or that Cassandra's sandbox lets compile
// only in some places. dateGenerator writes those.
var hasOwnGenerator = regexp.MustCompile(`toArray|orElseThrow|DateTimeFormatter|(Decimal|Number)Format|TemporalField|TextStyle|^Calendar\.(clone|clear\(int|set(First|Minimal))|^Zone(Id|Offset)\.of\(`)

// plainTypes print the same on every machine.
var plainTypes = strings.Fields(`int int int long long double double float short byte char boolean boolean String String String String Integer Long
	Double Character Boolean Short Float BigDecimal BigDecimal BigInteger List<Integer> List<String> LinkedList<Integer> Set<String> Set<Integer>
	TreeSet<Integer> Map<String,Integer> TreeMap<String,Integer> StringBuilder StringJoiner Date UUID TupleValue java.time.LocalDate
	Instant LocalDateTime ZonedDateTime`)

var otherTypes = strings.Fields(`int[] String[] char[] byte[] double[] long[] ByteBuffer Calendar SimpleDateFormat Matcher Iterator<Integer> Random`)

var texts = []string{
	``, `a`, `abc`, ` Hello, World `, `12`, `-7`, `3.25`, `1e3`, `a,b,,c,,`, `éß😀x`, `aXbXc`, `true`, `2020-02-29`, `ff`, `ABC`, `\t`,
	`2021-03-14T02:30:00Z`, `2021-11-07T01:30`, `123e4567-e89b-12d3-a456-426614174000`, `YWJj`, `2020-01-02 03:04:05`, `20200102`,
}

var patterns = map[string][]string{
	"regex": {
		`,`, `\\s+`, `[a-c]+`, `(\\w)(\\w)`, `^.`, `$`, ``, `\\d*`, `(?i)x`, `(a|b)*c`, `(?<=,)`, `\\b`, `[^\\p{Alpha}]`, `(.)\\1`, `l{1,2}?`, `(?=b)`,
		`(a)?(b)?`, `.*+x`, `[a-z&&[^l]]`, `(`, `\\Q.\\E`, `(?<n>\\d+)-`, `\\p{L}`, `(?:,|X)+?`, `(?m)^\\W*$`,
	},
	"format": {
		`%s`, `%d`, `%5s|%-5s|`, `%.2f`, `%,d`, `%08.3f`, `%x`, `%e`, `%+d%%`, `%S %b`, `%c`, `%2$s %1$s %<s`, `%(,.1f`, `%05d`, `%.2s`, `%#o %X`, `%.0f`, `%q`,
	},
	"date": {
		`yyyy-MM-dd`, `yyyy-MM-dd HH:mm:ss`, `yyyyMMdd`, `EEE, d MMM yyyy h:mm a`, `yyyy-MM-dd'T'HH:mm:ssXXX`, `EEEE MMMM D u`, `HH:mm:ss.SSS Z`, `k K G`, `b`,
	},
	"zone": {`UTC`, `GMT`, `America/New_York`, `Europe/Berlin`, `Asia/Kolkata`},
}

var literals = map[string][]string{
	"int":     {"0", "0", "1", "1", "1", "2", "2", "3", "4", "5", "7", "10", "16", "(-1)", "(-3)", "0x7f", "200"},
	"long":    {"0L", "1L", "(-5L)", "1000L", "86400000L", "1600000000123L", "Long.MAX_VALUE", "Long.MIN_VALUE"},
	"double":  {"0.0", "0.5", "(-2.5)", "1e7", "3.14159", "1e-5", "100.0", "0.1", "Double.NaN", "(-0.0)", "1e300"},
	"float":   {"0f", "1.5f", "(-0.1f)", "1e10f", "16777217f"},
	"short":   {"(short) 3", "(short) -300"},
	"byte":    {"(byte) 1", "(byte) -128"},
	"char":    {"'a'", "'Z'", "'5'", "' '", "','", `'\u00e9'`},
	"boolean": {"true", "false"},

	"Calendar":     {"calendar"},
	"TimeZone":     {`TimeZone.getTimeZone("Europe/Berlin")`},
	"Locale":       {"Locale.US", "Locale.ROOT"},
	"ZoneId":       {`java.time.ZoneId.of("America/New_York")`, "java.time.ZoneOffset.UTC"},
	"BigDecimal":   {`new java.math.BigDecimal("2.50")`, `new java.math.BigDecimal("-1E+3")`, `new java.math.BigDecimal("0.007")`, "dec"},
	"CharSequence": {"s", `"b"`},
	"Temporal":     {"ts.toInstant()", "java.time.LocalDate.of(2020, 1, 31)", "java.time.LocalDateTime.of(2021, 3, 14, 2, 30)"},
	"TemporalUnit": {"java.time.temporal.ChronoUnit.DAYS", "java.time.temporal.ChronoUnit.MILLIS", "java.time.temporal.ChronoUnit.MONTHS"},
	"Number":       {"dec", "vi", "l"},
}

func newGenerator(seed uint64) *generator {
	loadLibrary()
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 25)), members: map[*class][]*method{}}
	for _, c := range classes {
		for _, name := range slices.Sorted(maps.Keys(c.methods)) {
			list := slices.Clone(c.methods[name])
			slices.SortFunc(list, func(a, b *method) int { return strings.Compare(a.label(), b.label()) })
			for _, f := range list {
				if !unrepeatable.MatchString(f.label()) && !hasOwnGenerator.MatchString(f.label()+f.result.String()) && c != cUDT && c != cUserType {
					g.all, g.members[f.result.class] = append(g.all, f), append(g.members[f.result.class], f)
				}
			}
		}
	}
	return g
}

func (f *method) label() string {
	return f.owner.simple + "." + f.name + "(" + typeList(f.params, ", ") + ")"
}

func pick[T any](g *generator, list []T) T { return list[g.IntN(len(list))] }

func (g *generator) word(words string) string { return pick(g, strings.Fields(words)) }

// source prints a type as a body must write it.
func source(t *typ) string {
	switch {
	case t.kind == kArray:
		return source(t.elem) + "[]"
	case t.kind != kClass:
		return t.name
	}
	name := t.class.name
	if t.class.imported() {
		name = t.class.simple
	}
	if t.args == nil {
		return name
	}
	var args []string
	for _, a := range t.args {
		args = append(args, source(a))
	}
	return name + "<" + strings.Join(args, ", ") + ">"
}

// concrete replaces wildcards by their bounds.
func concrete(t *typ) *typ {
	switch {
	case t.kind == kWildcard && t.elem == tObject:
		return boxClasses[kInt].raw
	case t.kind == kWildcard:
		return t.elem
	case t.args != nil:
		args := slices.Clone(t.args)
		for i, a := range args {
			args[i] = concrete(a)
		}
		return t.class.of(args...)
	}
	return t
}

func (g *generator) plain() *typ { return libraryType(pick(g, plainTypes)) }

// expr returns an expression that can be assigned to t.
func (g *generator) expr(t *typ, depth int) string {
	if t = concrete(t); t == tObject {
		return g.expr(g.plain(), depth)
	}
	for try := 0; ; try++ {
		var e string
		switch n := g.IntN(10); {
		case try > 60 || depth < -4 && try > 0:
			return "((" + source(t) + ") null)"
		case depth <= 0 && try < 8 || n < 2:
			e = g.leaf(t, depth)
		case n < 5 && (t.unboxed() != kVoid || t == tString):
			e = g.operation(t, depth-1)
		case n == 5 && depth > 0:
			e = fmt.Sprintf("(%s ? %s : %s)", g.expr(tBoolean, depth-1), g.expr(t, depth-1), g.expr(t, depth-1))
		default:
			e = g.callFor(t, depth-1)
		}
		if e != "" {
			return e
		}
	}
}

func (g *generator) leaf(t *typ, depth int) string {
	var found []string
	for _, v := range g.vars {
		if v.t == t || t.unboxed() != kVoid && v.t.unboxed() == t.unboxed() || subtype(v.t, t, false) {
			found = append(found, v.name)
		}
	}
	switch k := t.unboxed(); {
	case found != nil && g.IntN(2) == 0:
	case k != kVoid:
		return "(" + pick(g, literals[primitives[k].name]) + ")"
	case t == tString:
		return `"` + pick(g, texts) + `"`
	case t.kind == kArray:
		return fmt.Sprintf("new %s{%s, %s, %s}", source(t.erased()), g.expr(t.elem, depth-1), g.expr(t.elem, depth-1), g.expr(t.elem, depth-1))
	case literals[t.class.simple] != nil:
		found = literals[t.class.simple]
	case found == nil:
		for _, name := range slices.Sorted(maps.Keys(t.class.fields)) {
			if t.class.fields[name].t == t {
				found = append(found, source(t)+"."+name)
			}
		}
	}
	if found == nil {
		return ""
	}
	return pick(g, found)
}

func (g *generator) operation(t *typ, depth int) string {
	k := t.unboxed()
	upTo := func(k kind) string { return g.expr(primitives[kByte+kind(g.IntN(int(k-kByte)+1))], depth) }
	switch n := g.IntN(6); {
	case t == tString && n < 3:
		return "(" + g.expr(tString, depth) + " + " + g.expr(g.plain(), depth) + ")"
	case t == tString:
		return "(" + g.expr(g.plain(), depth) + ` + "" + ` + upTo(kDouble) + ")"
	case k == kBoolean && n < 3:
		return "(" + upTo(kDouble) + " " + g.word("< <= > >=") + " " + upTo(kDouble) + ")"
	case k == kBoolean && n == 3:
		return "(+" + upTo(kDouble) + " " + g.word("== !=") + " " + upTo(kDouble) + ")"
	case k == kBoolean:
		return "(!" + g.expr(tBoolean, depth) + " " + g.word("&& || & | ^ == !=") + " " + g.expr(tBoolean, depth) + ")"
	case n == 0 || k < kInt:
		return "((" + primitives[k].name + ") +" + upTo(kDouble) + ")"
	case n == 1 && k.isIntegral():
		return "(" + g.word("~ -") + g.expr(primitives[k], depth) + " " + g.word("<< >> >>>") + " " + upTo(kLong) + ")"
	case n == 2 && k.isIntegral():
		return "(" + g.expr(primitives[k], depth) + " " + g.word("& | ^") + " " + upTo(k) + ")"
	}
	return "(" + upTo(k) + " " + g.word("+ - * / %") + " " + g.expr(primitives[k], depth) + " " + g.word("+ - *") + " " + upTo(k) + ")"
}

func (g *generator) bindings() bindings {
	elem := pick(g, []*typ{boxClasses[kInt].raw, tString})
	return bindings{"E": elem, "T": elem, "K": tString, "V": boxClasses[kInt].raw}
}

func (g *generator) callFor(t *typ, depth int) string {
	for range 30 {
		f, b := pick(g, g.all), g.bindings()
		if list := g.members[t.class]; list != nil && g.IntN(3) > 0 {
			f = pick(g, list)
		}
		if r := f.result.substitute(b); r == t || r.unboxed() == t.unboxed() && t.unboxed() != kVoid || subtype(r, t, false) {
			return g.call(f, b, depth)
		}
	}
	return ""
}

func (g *generator) call(f *method, b bindings, depth int) string {
	var args []string
	patterned := f.vet != nil
	for i, p := range f.params {
		switch p = p.substitute(b); {
		case p == tString && patterned:
			kind := map[string]string{"format": "format", "new": "date", "of": "zone", "getTimeZone": "zone"}[f.name]
			args, patterned = append(args, `"`+pick(g, patterns[map[bool]string{true: "regex", false: kind}[kind == ""]])+`"`), false
		case p == tInt && f.name == "compile":
			args = append(args, g.word("0 2 8 32"))
		case p == tInt && f.owner == cCalendar && i == 0 && len(f.params) < 3:
			args = append(args, "Calendar."+g.word(map[bool]string{true: "DATE", false: "YEAR MONTH DATE HOUR_OF_DAY MINUTE DAY_OF_YEAR"}[strings.HasPrefix(f.name, "getActual")]))
		case p == tInt && g.IntN(3) > 0: // mostly an index or a size
			args = append(args, pick(g, literals["int"]))
		case p == tInt:
			args = append(args, "("+g.expr(p, depth)+" % 40)")
		case strings.HasPrefix(f.name, "hash") && f.owner == cObjects: // not of an object's identity
			args = append(args, g.exact(libraryType(g.word("String Long Double BigDecimal List<String> Map<String,Integer> UUID")), depth))
		case p.class == cClass:
			args = append(args, source(p.args[0])+".class")
		case p == tObject && f.owner.params != nil:
			args = append(args, "(Object) "+g.expr(b[f.owner.params[0]], depth))
		case f.varargs && i == len(f.params)-1:
			for range 2 + g.IntN(2) {
				args = append(args, g.exact(p.elem, depth))
			}
		default:
			args = append(args, g.exact(p, depth))
		}
	}
	list, owner := "("+strings.Join(args, ", ")+")", f.owner.generic().substitute(b)
	switch {
	case f.name == "new":
		return "new " + source(owner) + list
	case f.static && len(f.params) == 0 && f.result.args != nil: // nothing else tells its type arguments
		result := f.result.substitute(b)
		if result.args[0].class == cEntry {
			result = result.args[0]
		}
		return source(f.owner.raw) + "." + strings.TrimPrefix(source(result), source(result.class.raw)) + f.name + list
	case f.static:
		return source(f.owner.raw) + "." + f.name + list
	}
	return g.exact(owner, depth) + "." + f.name + list
}

// exact returns an expression of type t, so that a call has the overload that was meant.
func (g *generator) exact(t *typ, depth int) string {
	if t = concrete(t); t == tObject {
		t = g.plain()
	}
	e := g.expr(t, depth)
	if t.kind.isPrimitive() || t.unboxed() != kVoid || t == tString && e[0] != '"' {
		return "((" + source(t) + ") " + e + ")"
	}
	return e
}

func (g *generator) fresh(t *typ, fixed bool) string {
	g.made++
	g.vars = append(g.vars, local{fmt.Sprint("v", g.made), t, fixed})
	return fmt.Sprint("v", g.made)
}

func (g *generator) block(depth int) string {
	defer func(n int) { g.vars = g.vars[:n] }(len(g.vars))
	out := "{ "
	for range 1 + g.IntN(2) {
		out += g.statement(depth-1) + " "
	}
	return out + "}"
}

func show(e string, t *typ) string {
	switch {
	case t.kind == kArray:
		return "out.append(Arrays.toString(" + e + ")).append(';');"
	case t.kind == kVoid:
		return e + ";"
	case t.kind.isPrimitive() || slices.ContainsFunc(plainTypes, func(p string) bool { return libraryType(p).class == t.class }) ||
		slices.Contains([]*class{cByteBuffer, cCollection, cEntry, cSpan, cDay, cDuration, cArrayList, cHashMap, cHashSet, cLinkedHashMap, cStringBuffer}, t.class):
		return "out.append(" + e + ").append(';');"
	}
	return "out.append(" + e + " == null).append(';');"
}

func (g *generator) statement(depth int) string {
	switch n := g.IntN(16); {
	case n < 2:
		t := libraryType(pick(g, slices.Concat(plainTypes, otherTypes)))
		e := g.expr(t, 2)
		return source(t) + " " + g.fresh(t, false) + " = " + e + ";"
	case n < 4:
		v := pick(g, g.vars)
		switch k := v.t.unboxed(); {
		case v.fixed:
		case v.t.kind == kArray && v.t.elem.kind.isNumeric():
			return fmt.Sprintf("%s[%s] %s= %s;", v.name, pick(g, literals["int"]), g.word("+ * - /"), g.expr(primitives[kDouble], 1))
		case v.t.kind.isIntegral():
			return fmt.Sprintf("%s %s= %s; %s", v.name, g.word("+ * / % << >>> ^"), g.expr(primitives[kLong], 1), show(v.name, v.t))
		case k.isNumeric():
			return show(v.name+"++ + --"+v.name, tInt)
		default:
			return v.name + " = " + g.expr(v.t, 2) + ";"
		}
	case n < 6:
		t := g.plain()
		return show(g.exact(t, 3), t)
	case n > 11 && depth > 0:
		return g.compound(depth)
	case n == 6 && g.inLoop:
		return "if (" + g.expr(tBoolean, 1) + ") " + g.word("break continue") + ";"
	}
	f, b := pick(g, g.all), g.bindings()
	s := show(g.call(f, b, 1), concrete(f.result.substitute(b)))
	if g.IntN(8) == 0 {
		return s
	}
	return "try { " + s + " } catch (RuntimeException e) { out.append(e.getClass().getName()); }"
}

func (g *generator) compound(depth int) string {
	defer func(n int, inLoop bool) { g.vars, g.inLoop = g.vars[:n], inLoop }(len(g.vars), g.inLoop)
	switch g.IntN(6) {
	case 0:
		return "if (" + g.expr(tBoolean, 2) + ") " + g.block(depth) + " else " + g.block(depth)
	case 1:
		return fmt.Sprintf("switch (%s %% 3) { case 0: %s case 1: %s break; default: %s }", g.expr(tInt, 1), g.block(depth), g.block(depth), g.block(depth))
	case 2:
		g.made++
		name := fmt.Sprint("x", g.made)
		return fmt.Sprintf("try %s catch (%s %s) %s finally %s", g.block(depth), g.word("ArithmeticException RuntimeException IndexOutOfBoundsException|NullPointerException"),
			name, g.block(depth), g.block(depth))
	case 3:
		in := libraryType(g.word("List<Integer> Set<String> int[] String[]"))
		e, elem := g.exact(in, 1), in.elem
		if g.inLoop = true; elem == nil {
			elem = in.args[0]
		}
		return fmt.Sprintf("for (%s %s : %s) %s", source(elem), g.fresh(elem, false), e, g.block(depth))
	case 4:
		g.inLoop = true
		return fmt.Sprintf("{ int %[1]s = 0; do %s while (++%[1]s < 2); }", g.fresh(tInt, true), g.block(depth))
	}
	g.inLoop = true
	return fmt.Sprintf("for (int %[1]s = 0; %[1]s < 3; %[1]s++) %s", g.fresh(tInt, true), g.block(depth))
}

// body returns a well-typed body, with a further statement in it that extra writes.
func (g *generator) body(extra func() string) string {
	g.vars, g.made = nil, 0
	for i, name := range judged.Names[1:] {
		g.vars = append(g.vars, local{name: name, t: javaType(judged.Args[i+1])})
	}
	var list []string
	own := len(g.vars)
	for range 2 + g.IntN(3) {
		list = append(list, g.statement(2))
	}
	if extra != nil {
		list = append(list, extra())
	}
	for _, v := range g.vars[own:] {
		list = append(list, show(v.name, v.t))
	}
	body := strings.Join(list, " ")
	for _, name := range []string{"li", "ls", "mp", "tu", "b"} {
		if strings.Contains(body, name+".") {
			body += " out.append(" + name + ");"
		}
	}
	if strings.Contains(body, "calendar") {
		body = "Calendar calendar = new GregorianCalendar(); calendar.setTime(ts); " + body + " out.append(calendar.getTimeInMillis());"
	}
	if strings.Contains(body, ".parse(") {
		body = "try { " + body + " } catch (Exception parse) { return parse.getClass().getName(); }"
	}
	return "StringBuilder out = new StringBuilder(); " + body + " return out.toString();"
}

// faults are statements that Java refuses. A type in angle quotes stands for an expression of it.
var faults = []string{
	"int x = «long»;", "float x = «double»;", "boolean x = «int»;", "String x = «char»;", "Long x = «int»;", "char x = i + «byte»;", "Double x = «float»;",
	"List<String> x = «List<Integer>»;", "Map<String,Long> x = «Map<String,Integer>»;", "List<Object> x = li;", "List<int> x;", "Set<String> x = «List<String>»;",
	"if («int») out.append(1);", "while («String») { }", "out.append(«boolean» + «int»);", "out.append(«double» << 1);", "out.append(!«int»);",
	"out.append(«String» - 1);", "out.append(«String» == «int»);", "out.append(«double» & 1);", "out.append(«boolean» < «boolean»);", "out.append(i == l);",
	"int x; out.append(x);", "int x; if (z) x = «int»; out.append(x);", "int x; while (z) { x = «int»; } x++;", "int x; try { x = «int»; } catch (Error e) { } x++;",
	"int x; switch (i) { case 1: x = «int»; } out.append(x);", "int x; if (z || (x = «int») > 0) x++;", "int x = 1; int x = «int»;", "int s = «int»;",
	"{ int x = «int»; } x++;", "out.append(nothing);", "«String».nothing();", "s.substring(«long»);", "s.charAt();", "li.add(«String»);", "mp.put(«int», 1);",
	"String.length();", "out.append(s.length);", "out.append(«int[]».length());", "out.append(li[«int»]);", "out.append(«int[]»[«long»]);", "int[] x = {«double»};",
	"return «int»;", "return;", "return «String»;", "throw new RuntimeException(«String»);", "while (true) { }", "for (; false; ) out.append(«int»);",
	"if (z) throw new Throwable(«String»);", "if (z) throw s;", `new java.text.SimpleDateFormat("y").parse (s); break;`, "break;", "if (z) continue;", "x: { continue x; }",
	"try { out.append(«int»); } catch (java.text.ParseException e) { }", "try { } catch (Exception e) { } catch (RuntimeException e) { }", "try { out.append(«int»); }",
	"final int x = «int»; x++;", "«int»++ ++;", "s.length() = «int»;", "i + «int»;", "int x = «int» int y;", "out.append((«int»);", "out.append('ab');", "int x = 2147483648;",
	"switch (l) { case 1: }", "switch (i) { case 1: case 1: }", "switch (i) { case nul: }", `switch (s) { case "a": }`, "switch («byte») { case 300: }",
	"out.append((int) «String»);", "out.append((String) i);", "out.append((Long) «int»);", "out.append((boolean) «int»);", "out.append(s instanceof Integer);",
	"out.append(li instanceof List<Integer>);", "for (String x : «List<Integer>») { }", "for (int x : s) { }", "var x = null;", "var x;", "Object x = new List<String>();",
	"byte x = 128;", "i += «double»;", "z++;", "BigDecimal x = dec;", "out.append(null);", "Object x = li.clear();", "int x = z ? «int» : «String»;", "Object x = new List<String>[1];",
}

var placeholder = regexp.MustCompile("«.*?»")

func (g *generator) faultyBody() string {
	return g.body(func() string {
		return placeholder.ReplaceAllStringFunc(pick(g, faults), func(name string) string {
			t := libraryType(strings.Trim(name, "«»"))
			return "((" + source(t) + ") " + g.expr(t, 1) + ")"
		})
	})
}
