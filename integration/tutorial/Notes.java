import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import java.net.InetSocketAddress;

public class Notes {
  public static void main(String[] args) {
    try (CqlSession session = CqlSession.builder()
        .addContactPoint(new InetSocketAddress("127.0.0.1", 9042))
        .withLocalDatacenter("datacenter1")
        .withKeyspace("app")
        .build()) {
      var add = session.prepare("INSERT INTO notes (owner, id, body) VALUES (?, ?, ?)");
      session.execute(add.bind("duke", 1, "Hello from Java"));
      for (Row row : session.execute("SELECT body FROM notes WHERE owner = ?", "duke")) {
        System.out.println(row.getString("body"));
      }
    }
  }
}
