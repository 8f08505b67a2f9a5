import com.datastax.oss.driver.api.core.CqlSession;
import java.net.InetSocketAddress;
import java.util.List;

public class Notes {
  static CqlSession connect(InetSocketAddress address) {
    return CqlSession.builder().addContactPoint(address).withLocalDatacenter("datacenter1").build();
  }

  static void add(CqlSession session, String owner, int id, String body) {
    session.execute(session.prepare("INSERT INTO app.notes (owner, id, body) VALUES (?, ?, ?)").bind(owner, id, body));
  }

  static List<String> list(CqlSession session, String owner) {
    return session.execute("SELECT body FROM app.notes WHERE owner = ?", owner).map(row -> row.getString("body")).all();
  }

  public static void main(String[] args) {
    try (CqlSession session = connect(new InetSocketAddress("127.0.0.1", 9042))) {
      add(session, "duke", 1, "Hello from Java");
      list(session, "duke").forEach(System.out::println);
    }
  }
}
