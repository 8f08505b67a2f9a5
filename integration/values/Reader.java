import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.data.GettableByIndex;
import java.net.InetSocketAddress;
import java.util.Map;

/** Reader HOST QUERY... prints an empty line for each query whose rows the driver can decode, and otherwise the error. */
public class Reader {
  public static void main(String[] args) {
    InetSocketAddress node = new InetSocketAddress(args[0], 9042);
    try (CqlSession session = CqlSession.builder().addContactPoint(node).withLocalDatacenter("datacenter1").build()) {
      for (int i = 1; i < args.length; i++) {
        try {
          for (Row row : session.execute(args[i])) {
            decode(row);
          }
          System.out.println();
        } catch (RuntimeException error) {
          System.out.println(error.toString().replace('\n', ' '));
        }
      }
    }
  }

  /** The driver decodes the fields of rows, tuples and user types only when it is asked for them. */
  static void decode(Object value) {
    if (value instanceof GettableByIndex fields) {
      for (int i = 0; i < fields.size(); i++) {
        decode(fields.getObject(i));
      }
    } else if (value instanceof Map<?, ?> map) {
      decode(map.keySet());
      decode(map.values());
    } else if (value instanceof Iterable<?> elements) {
      elements.forEach(Reader::decode);
    }
  }
}
