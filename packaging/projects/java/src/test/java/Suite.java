import static org.junit.jupiter.api.Assertions.assertEquals;

import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import io.github.helenusdb.Helenus;
import io.github.helenusdb.HelenusExtension;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A suite of 100 tests on 50 tables, which run.sh times. If SUITE_CASSANDRA names a host, the tests truncate that server's tables. */
class Suite {
  static final String CASSANDRA = System.getenv("SUITE_CASSANDRA");
  static final String ELSEWHERE =
      CASSANDRA == null ? "" : "datastax-java-driver.basic { contact-points = [\"" + CASSANDRA + ":9042\"], request.timeout = 60s }";
  static final int TABLES = 50;

  static final Helenus db = Helenus.options().cql(Path.of("suite.cql")).keyspace("shop").start();
  static final CqlSession session = CqlSession.builder().withConfigLoader(DriverConfigLoader.fromString(db.driverConfig() + ELSEWHERE)).build();
  @RegisterExtension static final HelenusExtension helenus = HelenusExtension.resetting(db);

  @AfterAll
  static void close() {
    session.close();
    db.close();
  }

  static void writeAndRead(int first, int tables) {
    for (int i = 0; i < tables; i++) {
      String table = "t" + (first + i) % TABLES;
      var insert = session.prepare("INSERT INTO " + table + " (owner, id) VALUES (?, ?)");
      for (int item = 0; item < 5; item++) {
        session.execute(insert.bind(first, item));
      }
      assertEquals(5, session.execute("SELECT * FROM " + table).all().size());
    }
  }

  static void truncate() {
    for (int table = 0; table < TABLES; table++) {
      session.execute("TRUNCATE t" + table);
    }
  }

  @RepeatedTest(100)
  void items(RepetitionInfo test) {
    writeAndRead(test.getCurrentRepetition(), 3);
    if (CASSANDRA != null) {
      truncate();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, TABLES})
  void costs(int tables) {
    db.checkpoint();
    Runnable[] cleanings = {db::reset, Suite::truncate};
    double[][] times = new double[2][21];
    for (int round = 0; round < 42; round++) {
      db.reset();
      writeAndRead(0, tables);
      long began = System.nanoTime();
      cleanings[round % 2].run();
      times[round % 2][round / 2] = (System.nanoTime() - began) / 1e6;
    }
    Arrays.stream(times).forEach(Arrays::sort);
    double reset = times[0][10];
    double truncation = times[1][10];
    System.out.printf("Java, %d tables written: reset %.2f ms, truncation %.2f ms, ratio %.3f%n", tables, reset, truncation, reset / truncation);
  }
}
