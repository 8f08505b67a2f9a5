import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.datastax.oss.driver.api.core.servererrors.WriteTimeoutException;
import io.github.helenusdb.Failure;
import io.github.helenusdb.Helenus;
import io.github.helenusdb.HelenusExtension;
import io.github.helenusdb.Match;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that share one database and one session, as docs/testing.md shows. */
class ControlTest {
  static final String VISIT = "UPDATE visits SET n = n + 1 WHERE id = 1";
  static final String PATIENT = "datastax-java-driver { basic.request.timeout = 60s, advanced.connection.init-query-timeout = 60s }";

  static final Helenus db =
      Helenus.options().cql(Path.of("migrations")).cql("INSERT INTO carts (id, owner) VALUES (0, 'ann')").keyspace("shop").datacenter("dc1", 1).start();
  static final CqlSession session = CqlSession.builder().withConfigLoader(DriverConfigLoader.fromString(db.driverConfig() + PATIENT)).build();
  @RegisterExtension static final HelenusExtension helenus = HelenusExtension.resetting(db);

  @AfterAll
  static void close() {
    session.close();
    db.close();
  }

  @Test
  void aRetriedCounterCountsTwice() {
    db.fail(Match.table("visits"), Failure.of("write_timeout").applied());
    assertThrows(WriteTimeoutException.class, () -> session.execute(VISIT));
    session.execute(VISIT);
    assertEquals(2, session.execute("SELECT n FROM visits").one().getLong(0));
  }

  @Test
  void aRowExpiresAfterADay() {
    session.execute("INSERT INTO carts (id) VALUES (1) USING TTL 86400");
    assertNotNull(session.execute("SELECT * FROM carts WHERE id = 1").one());
    db.advance(Duration.ofDays(1));
    assertNull(session.execute("SELECT * FROM carts WHERE id = 1").one());
  }

  @Test
  void aReadOvertakesAWrite() {
    var hold = db.hold(Match.table("visits").withText("update"));
    var write = session.executeAsync(VISIT).toCompletableFuture();
    hold.await(Duration.ofMinutes(1));
    assertNull(session.execute("SELECT n FROM visits").one());
    hold.release();
    write.join();
    assertEquals(1, session.execute("SELECT n FROM visits").one().getLong(0));
    var last = db.statements().get(2);
    assertEquals(
        List.of("SELECT n FROM visits", List.of("shop.visits"), "LOCAL_ONE", 1L, 1L, Optional.empty()),
        List.of(last.text(), last.tables(), last.level(), last.rowsRead(), last.rowsReturned(), last.error()));
  }

  @Test
  void aPreparedStatementSurvivesAReset() {
    var read = session.prepare("SELECT * FROM carts").bind();
    db.checkpoint();
    session.execute("DROP KEYSPACE shop");
    db.reset();
    assertEquals("ann", session.execute(read).one().getString("owner"));
  }
}
