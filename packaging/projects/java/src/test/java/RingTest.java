import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DriverException;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import io.github.helenusdb.Helenus;
import io.github.helenusdb.HelenusExtension;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A ring with the real driver. */
class RingTest {
  @RegisterExtension
  static final HelenusExtension helenus = new HelenusExtension(
      Helenus.options().nodes(3).cql(Path.of("schema.cql")).setting("write_request_timeout", "20s").setting("read_request_timeout", "20s"));

  @Test
  void quorumWorksWhileANodeIsKilled(Helenus db) {
    var config = DriverConfigLoader.fromString(db.driverConfig() + "datastax-java-driver {"
        + "basic.request { consistency = QUORUM, default-idempotence = true, timeout = 60s }, advanced.connection.init-query-timeout = 60s }");
    try (var session = CqlSession.builder().withConfigLoader(config).build()) {
      db.node(2).kill();
      var insert = SimpleStatement.newInstance("INSERT INTO shop.items (id, name) VALUES (2, 'saw')");
      session.execute(insert);
      assertEquals(List.of("hammer", "saw"), session.execute("SELECT name FROM shop.items WHERE id IN (1, 2)").map(row -> row.getString(0)).all());
      assertThrows(DriverException.class, () -> session.execute(insert.setConsistencyLevel(ConsistencyLevel.ALL)));
    }
  }
}
