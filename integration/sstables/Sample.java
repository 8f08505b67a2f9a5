import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import org.apache.cassandra.cql3.QueryProcessor;
import org.apache.cassandra.cql3.UntypedResultSet;
import org.apache.cassandra.db.ColumnFamilyStore;
import org.apache.cassandra.db.ConsistencyLevel;
import org.apache.cassandra.db.Keyspace;
import org.apache.cassandra.db.marshal.AbstractType;
import org.apache.cassandra.schema.ColumnMetadata;
import org.apache.cassandra.service.CassandraDaemon;
import org.apache.cassandra.service.StorageService;
import org.apache.cassandra.utils.ByteBufferUtil;
import org.apache.cassandra.utils.JsonUtils;
import org.apache.cassandra.utils.bytecomparable.ByteComparable;
import org.apache.cassandra.utils.bytecomparable.ByteSource;
import org.apache.cassandra.utils.bytecomparable.ByteSourceInverse;

/**
 * Sample SCRIPT FORMAT OUT runs a Cassandra in this process, and lets it execute sample.cql. OUT gets its SSTables, its rows,
 * its DESCRIBE, and the byte-comparable forms of some values.
 */
public class Sample {
    /** Each line has a type and some of its values. */
    static final String VALUES = """
        text; ''; 'a'; 'ä'
        blob; 0x; 0x00; 0x0000ff; 0xff00
        boolean; false; true
        tinyint; -128; 0; 127
        int; -2147483648; -1; 0; blobAsInt(0x)
        bigint; -9223372036854775808; -65; -64; 0; 63; 64; 9223372036854775807
        varint; -99999999999999999999999; -36028797018963968; -281474976710657; -281474976710656; -129; 0; 128; 281474976710655; 281474976710656; 36028797018963968; 99999999999999999999999
        decimal; -1e40; -1.50; 0; 0.001; 99.5; 1e40
        float; -Infinity; -0.0; 1.5; NaN
        double; -1e300; 0.0; Infinity
        date; '1969-12-31'; '2030-01-01'
        time; '00:00:00'; '23:59:59.999999999'
        timestamp; -1; 1700000000000
        inet; '127.0.0.1'; '::1'
        uuid; 50554d6e-29bb-11e5-b345-feff819cdc9f; 123e4567-e89b-42d3-a456-426614174000
        timeuuid; 00000000-0000-1000-8080-808080808080; 50554d6e-29bb-11e5-b345-feff819cdc9f
        frozen<list<int>>; []; [1]; [1, -2]
        frozen<map<text, int>>; {}; {'': 0, 'a': 1}
        frozen<tuple<int, text>>; (1, 'a'); (null, 'a'); (1, null)
        vector<float, 2>; [-1.5, 2]""";

    public static void main(String[] args) {
        try {
            new CassandraDaemon(true).activate();
            StorageService.instance.setRpcReady(true); // only such a node leads counter writes
            record(Files.readString(Path.of(args[0])), args[1], Path.of(args[2]));
        } catch (Throwable e) {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    static void record(String script, String format, Path out) throws Exception {
        Path live = out.resolve("live-5.0.6");
        run("CREATE KEYSPACE golden WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}");
        String[] cases = script.split("(?m)^-- case ");
        for (int i = 1; i < cases.length; i++) {
            List<String> lines = cases[i].lines().toList();
            String name = lines.get(0);
            int times = 1;
            for (String line : lines.subList(1, lines.size())) {
                if (line.equals("-- flush")) flush("golden", name);
                else if (line.startsWith("-- times ")) times = Integer.parseInt(line.substring("-- times ".length()));
                else {
                    for (int n = 0; n < times; n++) run(line.replace("#", "" + n));
                    times = 1;
                }
            }
            ColumnFamilyStore table = flush("golden", name);
            if (table.getLiveSSTables().isEmpty()) continue;
            Path dir = live.resolve(name);
            copy(table, dir.resolve(format));
            Files.write(dir.resolve("schema.cql"), lines.stream().filter(l -> l.startsWith("CREATE")).toList());
            Files.write(dir.resolve("data.cql"), lines.stream().skip(1).filter(l -> !l.startsWith("CREATE")).toList());
            Files.writeString(dir.resolve("rows.json"), JsonUtils.writeAsJsonString(rows(table)) + "\n");
        }
        for (String name : List.of("keyspaces", "tables", "columns", "dropped_columns", "types", "indexes", "views")) {
            ColumnFamilyStore table = flush("system_schema", name);
            table.forceMajorCompaction();
            copy(table, live.resolve("system_schema").resolve(format).resolve(name));
        }
        List<String> described = new ArrayList<>();
        for (UntypedResultSet.Row r : QueryProcessor.executeOnceInternal("DESCRIBE KEYSPACE golden")) described.add(r.getString("create_statement"));
        Files.write(live.resolve("system_schema/describe.cql"), described);
        Files.writeString(out.resolve("vectors.json"), JsonUtils.writeAsJsonString(Map.of("order", forms())) + "\n");
    }

    static UntypedResultSet run(String statement) {
        return QueryProcessor.process(statement, ConsistencyLevel.ONE);
    }

    static ColumnFamilyStore flush(String keyspace, String name) {
        ColumnFamilyStore table = Keyspace.open(keyspace).getColumnFamilyStore(name);
        table.disableAutoCompaction();
        table.forceBlockingFlush(ColumnFamilyStore.FlushReason.USER_FORCED);
        return table;
    }

    static void copy(ColumnFamilyStore table, Path to) throws Exception {
        Files.createDirectories(to);
        for (var sstable : table.getLiveSSTables())
            for (String file : sstable.getAllFilePaths()) Files.copy(Path.of(file), to.resolve(Path.of(file).getFileName()));
    }

    static String hex(ByteBuffer value) {
        return value == null ? null : ByteBufferUtil.bytesToHex(value);
    }

    /** Returns the rows of a table. Each has four lists by column: texts (left null), values in hexadecimal, write times, TTLs (left null). */
    static Map<String, Object> rows(ColumnFamilyStore table) {
        List<ColumnMetadata> columns = new ArrayList<>();
        table.metadata().allColumnsInSelectOrder().forEachRemaining(columns::add);
        List<String> selected = new ArrayList<>();
        for (ColumnMetadata c : columns) {
            selected.add(c.name.toCQLString());
            if (!c.isPrimaryKeyColumn() && !c.isComplex() && !c.isCounterColumn()) selected.add("writetime(" + c.name + ") AS at_" + c.name);
        }
        List<Object> rows = new ArrayList<>(), nulls = Collections.nCopies(columns.size(), null);
        for (UntypedResultSet.Row r : run("SELECT " + String.join(", ", selected) + " FROM golden." + table.name)) {
            List<Object> values = new ArrayList<>(), times = new ArrayList<>();
            for (ColumnMetadata c : columns) {
                values.add(hex(r.getBytes(c.name.toString())));
                times.add(r.has("at_" + c.name) ? r.getLong("at_" + c.name) : null);
            }
            rows.add(List.of(nulls, values, times, nulls));
        }
        return new TreeMap<>(Map.of("table", "golden." + table.name, "rows", rows,
            "columns", columns.stream().map(c -> Map.of("name", c.name.toString())).toList()));
    }

    /** Returns for each of VALUES its text, its bytes and its byte-comparable form. */
    static Map<String, Object> forms() {
        Map<String, Object> byType = new TreeMap<>();
        for (String line : VALUES.lines().toList()) {
            String[] words = line.split("; ");
            AbstractType<?> type = null;
            List<Object> values = new ArrayList<>();
            for (int i = 1; i < words.length; i++) {
                UntypedResultSet result = run("SELECT (" + words[0] + ") " + words[i] + " AS v FROM system.local");
                type = result.metadata().get(0).type;
                ByteBuffer value = result.one().getBytes("v");
                ByteSource form = type.asComparableBytes(value, ByteComparable.Version.OSS50);
                values.add(Arrays.asList(words[i], hex(value), form == null ? null : hex(ByteBuffer.wrap(ByteSourceInverse.readBytes(form)))));
            }
            byType.put(words[0], new TreeMap<>(Map.of("class", type.toString(), "ascending", values)));
        }
        return byType;
    }
}
