import io.debezium.transforms.ExtractNewRecordState;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;

/**
 * Does with records what a sink connector of Kafka Connect does: it converts them, and lets Debezium's transform unwrap them. Each line of the
 * input has a key, a tab and a value. The output has a line for each column of an unwrapped row, or one line for a deletion.
 */
public final class Unwrap {
  private Unwrap() {}

  public static void main(String[] args) throws IOException {
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    try (JsonConverter converter = new JsonConverter();
        ExtractNewRecordState<SinkRecord> transform = new ExtractNewRecordState<>();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      converter.configure(Map.of(), false);
      transform.configure(Map.of());
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] parts = line.split("\t", 2);
        SchemaAndValue key = converter.toConnectData("topic", parts[0].getBytes(StandardCharsets.UTF_8));
        SchemaAndValue value = converter.toConnectData("topic", parts[1].isEmpty() ? null : parts[1].getBytes(StandardCharsets.UTF_8));
        SinkRecord record = transform.apply(new SinkRecord("topic", 0, key.schema(), key.value(), value.schema(), value.value(), 0));
        if (record != null && record.value() instanceof Struct row) {
          for (Field column : row.schema().fields()) {
            out.println(column.name() + "=" + show(row.get(column)));
          }
        } else if (record != null) {
          out.println("deleted " + record.key());
        }
      }
    }
  }

  private static String show(Object value) {
    if (value instanceof byte[] bytes) {
      return "bytes " + HexFormat.of().formatHex(bytes);
    } else if (value instanceof Date date) {
      return "Date " + date.toInstant();
    } else if (value == null || value instanceof List || value instanceof Map || value instanceof Struct) {
      return String.valueOf(value);
    }
    return value.getClass().getSimpleName() + " " + value;
  }
}
