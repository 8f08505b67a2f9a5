import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;

/** A sink connector that keeps rows by their keys, as a database would. The file "rows" in the worker's folder has a line for each row. */
public final class KeyedSink extends SinkConnector {
  @Override
  public String version() {
    return "1";
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public Class<? extends Task> taskClass() {
    return Keeper.class;
  }

  @Override
  public List<Map<String, String>> taskConfigs(int maxTasks) {
    return List.of(Map.of());
  }

  @Override
  public void start(Map<String, String> settings) {}

  @Override
  public void stop() {}

  /** The connector's only task. It fails on a record whose key or value is no row. */
  public static final class Keeper extends SinkTask {
    private final Map<Struct, Struct> rows = new HashMap<>();

    @Override
    public String version() {
      return "1";
    }

    @Override
    public void put(Collection<SinkRecord> records) {
      for (SinkRecord record : records) {
        if (!record.keySchema().name().endsWith(".Key")) {
          throw new IllegalArgumentException("This is no row: " + record);
        }
        rows.compute((Struct) record.key(), (key, old) -> (Struct) record.value());
      }
      try {
        Path written = Files.write(Path.of("rows.new"), rows.values().stream().map(Struct::toString).toList());
        Files.move(written, Path.of("rows"), StandardCopyOption.ATOMIC_MOVE);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void start(Map<String, String> settings) {}

    @Override
    public void stop() {}
  }
}
