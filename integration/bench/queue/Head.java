import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DefaultConsistencyLevel;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;

/** Reads the head of a queue with the Java driver: Head HOST LEVEL KEY TIMES. The head of the queue KEY is the entry KEY. */
public class Head {
  public static void main(String[] args) {
    SimpleStatement head = SimpleStatement.newInstance("SELECT c FROM q.queue WHERE k = " + args[2] + " LIMIT 1")
        .setConsistencyLevel(DefaultConsistencyLevel.valueOf(args[1])).setTimeout(Duration.ofMinutes(5));
    try (CqlSession session = CqlSession.builder().addContactPoint(new InetSocketAddress(args[0], 9042)).withLocalDatacenter("datacenter1").build()) {
      for (int i = 0; i < Integer.parseInt(args[3]); i++) {
        List<Integer> found = session.execute(head).map(row -> row.getInt(0)).all();
        if (!found.equals(List.of(Integer.valueOf(args[2])))) throw new AssertionError("the head of the queue " + args[2] + " is " + found);
      }
    }
  }
}
