import java.io.*;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.function.Function;
import org.apache.cassandra.config.DatabaseDescriptor;
import org.apache.cassandra.cql3.statements.schema.IndexTarget;
import org.apache.cassandra.db.marshal.UTF8Type;
import org.apache.cassandra.index.sai.utils.IndexTermType;
import org.apache.cassandra.index.sasi.conf.IndexMode;
import org.apache.cassandra.schema.ColumnMetadata;
import org.apache.cassandra.utils.ByteBufferUtil;

/**
 * Runs Cassandra's analyzers for analysis_test.go. A line of the input has the options of an index, as NAME=VALUE, or a text
 * in hex. For each text, a line of the output has its terms, in hex and each followed by a comma.
 */
public class Terms {
    public static void main(String[] args) throws Exception {
        PrintStream out = new PrintStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)));
        System.setOut(System.err); // for Cassandra's log
        DatabaseDescriptor.clientInitialization();
        Function<ByteBuffer, Iterator<ByteBuffer>> analyze = null;
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line; (line = in.readLine()) != null; ) {
            if (line.contains("=")) {
                Map<String, String> options = new HashMap<>();
                for (String option : line.split(" "))
                    options.put(option.split("=", 2)[0], option.split("=", 2)[1]);
                analyze = analyzer(options);
            } else {
                analyze.apply(ByteBufferUtil.hexToBytes(line)).forEachRemaining(term -> out.print(ByteBufferUtil.bytesToHex(term) + ","));
                out.print('\n');
            }
        }
        out.flush();
    }

    static Function<ByteBuffer, Iterator<ByteBuffer>> analyzer(Map<String, String> options) throws Exception {
        ColumnMetadata column = ColumnMetadata.regularColumn("k", "t", "c", UTF8Type.instance);
        if (options.get("class_name").equals("sai")) {
            var type = IndexTermType.create(column, List.of(), IndexTarget.Type.SIMPLE);
            var sai = org.apache.cassandra.index.sai.analyzer.AbstractAnalyzer.fromOptions(type, options).create();
            return text -> { sai.reset(text); return sai; };
        }
        var sasi = IndexMode.getMode(column, options).getAnalyzer(UTF8Type.instance);
        sasi.init(options, UTF8Type.instance);
        return text -> { sasi.reset(text); return sasi; };
    }
}
