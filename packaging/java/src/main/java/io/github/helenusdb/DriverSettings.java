package io.github.helenusdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Writes the settings of the Java driver as text, so that this package needs no driver. */
final class DriverSettings {
  /** By default, the driver waits two seconds when it closes, one after each schema change, and one or more before it reconnects. */
  private static final String WITHOUT_PAUSES = String.join("\n",
      "advanced.netty.io-group.shutdown.quiet-period = 0",
      "advanced.netty.admin-group.shutdown.quiet-period = 0",
      "advanced.metadata.schema.debouncer.window = 1ms",
      "advanced.metadata.topology-event-debouncer.window = 1ms",
      "advanced.control-connection.schema-agreement.interval = 10ms",
      "advanced.reconnection-policy { class = ConstantReconnectionPolicy, base-delay = 100ms }");

  private DriverSettings() {}

  static String config(Helenus db) {
    return String.join("\n",
        "datastax-java-driver {",
        "basic.contact-points = [" + quote(db.host() + ":" + db.port()) + "]",
        "basic.load-balancing-policy.local-datacenter = " + quote(db.datacenter()),
        // The inner quotes keep the case of the name.
        db.keyspace().map(name -> "basic.session-keyspace = " + quote(quote(name))).orElse(""),
        WITHOUT_PAUSES,
        "}\n");
  }

  static Map<String, String> spring(Helenus db) {
    Map<String, String> properties = new HashMap<>();
    try {
      Path file = Files.writeString(Files.createTempFile("helenus-", ".conf"), config(db));
      file.toFile().deleteOnExit();
      properties.put("spring.cassandra.config", file.toUri().toString());
    } catch (IOException e) {
      throw new HelenusException("Cannot write the driver's settings to a temporary file (" + e + ").", e);
    }
    // The application's own properties would take precedence over the file.
    properties.put("spring.cassandra.contact-points", db.host() + ":" + db.port());
    properties.put("spring.cassandra.local-datacenter", db.datacenter());
    db.keyspace().ifPresent(name -> properties.put("spring.cassandra.keyspace-name", quote(name)));
    return properties;
  }

  private static String quote(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }
}
