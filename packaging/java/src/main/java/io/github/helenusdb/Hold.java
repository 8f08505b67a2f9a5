package io.github.helenusdb;

import java.time.Duration;

/** A barrier for one statement. */
public final class Hold {
  private final Server server;
  private final String name;

  Hold(Server server, String number) {
    this.server = server;
    this.name = "hold=" + number;
  }

  /** Returns when a statement is held, and fails if none has arrived within ten seconds. */
  public void await() {
    server.ask("wait", name);
  }

  /** Returns when a statement is held, and fails if none has arrived in the given time. */
  public void await(Duration timeout) {
    server.ask("wait", name, "timeout=" + timeout.toNanos() + "ns");
  }

  /** Lets the statement run. If none has arrived yet, none will be held. */
  public void release() {
    server.ask("release", name);
  }
}
