import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.helenusdb.Helenus;
import io.github.helenusdb.HelenusExtension;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class NotesTest {
  @RegisterExtension
  static final HelenusExtension helenus = new HelenusExtension(Helenus.options().cql(Path.of("schema.cql")));

  @Test
  void notesComeInOrder(Helenus db) {
    try (var session = Notes.connect(db.address())) {
      Notes.add(session, "ann", 2, "second");
      Notes.add(session, "ann", 1, "first");
      assertEquals(List.of("first", "second"), Notes.list(session, "ann"));
    }
  }
}
