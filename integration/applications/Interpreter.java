import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.cql.Statement;
import com.datastax.oss.driver.internal.core.cql.ResultSets;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Executes the steps of package applications through the Java driver. The argument is the host of a node. */
public class Interpreter {
  public static class Call {
    public String text;
    public List<Integer> values;
    public String take;
    public int pageSize;
    public boolean prepared;
  }

  public static class Step {
    public List<Call> calls;
    public boolean pipelined;
  }

  public static void main(String[] args) throws IOException {
    ObjectMapper json = new ObjectMapper();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    InetSocketAddress node = new InetSocketAddress(args[0], 9042);
    try (CqlSession session = CqlSession.builder().addContactPoint(node).withLocalDatacenter("datacenter1").build()) {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        System.out.println(json.writeValueAsString(execute(session, json.readValue(line, Step.class))));
      }
    }
  }

  static List<Map<String, Object>> execute(CqlSession session, Step step) {
    List<CompletableFuture<AsyncResultSet>> sent = new ArrayList<>();
    List<Map<String, Object>> outcomes = new ArrayList<>();
    if (step.pipelined) {
      step.calls.forEach(call -> sent.add(send(session, call)));
    }
    for (int i = 0; i < step.calls.size(); i++) {
      Call call = step.calls.get(i);
      try {
        outcomes.add(Map.of("rows", take((step.pipelined ? sent.get(i) : send(session, call)).join(), call.take)));
      } catch (RuntimeException error) {
        outcomes.add(Map.of("error", error.toString()));
      }
    }
    return outcomes;
  }

  static CompletableFuture<AsyncResultSet> send(CqlSession session, Call call) {
    try {
      Statement<?> statement =
          call.prepared ? session.prepare(call.text).bind(call.values.toArray()) : SimpleStatement.newInstance(call.text);
      // A page size of 0 leaves the choice to the driver.
      return session.executeAsync(statement.setConsistencyLevel(ConsistencyLevel.QUORUM).setPageSize(call.pageSize)).toCompletableFuture();
    } catch (RuntimeException error) {
      return CompletableFuture.failedFuture(error);
    }
  }

  /** ResultSets.newInstance makes the result set that the blocking CqlSession.execute returns. */
  static List<String> take(AsyncResultSet result, String shortcut) {
    List<String> rows = new ArrayList<>();
    switch (shortcut) {
      case "applied":
        return List.of(String.valueOf(result.wasApplied()));
      case "first":
        Row first = ResultSets.newInstance(result).one();
        return first == null ? List.of() : List.of(first.getString(0));
      case "page":
        result.currentPage().forEach(row -> rows.add(row.getString(0)));
        return rows;
      case "all":
        ResultSets.newInstance(result).forEach(row -> rows.add(row.getString(0)));
        return rows;
      default:
        return rows;
    }
  }
}
