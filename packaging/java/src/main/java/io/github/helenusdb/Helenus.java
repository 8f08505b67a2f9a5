package io.github.helenusdb;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A database for tests, which speaks Apache Cassandra's protocol. It runs in a process of its own, which ends with the JVM at the latest.
 * Any thread may call its methods, which report failures as {@link HelenusException}.
 *
 * <pre>{@code
 * try (var db = Helenus.start();
 *     var session = CqlSession.builder().addContactPoint(db.address()).withLocalDatacenter(db.datacenter()).build()) {
 *   session.execute("SELECT * FROM system.local");
 * }
 * }</pre>
 */
public final class Helenus implements AutoCloseable {
  private final Server server;
  private final List<Node> nodes = new ArrayList<>();
  private final String datacenter;

  private Helenus(Server server, String started) {
    this.server = server;
    String[] parts = started.split(" ", 2);
    for (String address : parts[0].split(",")) {
      nodes.add(new Node(server, nodes.size(), address));
    }
    datacenter = parts[1];
  }

  /** Starts one node in memory on a free port, and returns when clients can connect. */
  public static Helenus start() {
    return options().start();
  }

  /** Returns the default options, from which other options are derived. */
  public static Options options() {
    return new Options(List.of("start"));
  }

  /** Returns the path of the program: the value of HELENUS_BIN, or else the program from the jar for this platform. */
  public static Path program() {
    return Program.path();
  }

  /** Returns where clients connect to the first node. */
  public InetSocketAddress address() {
    return node(0).address();
  }

  /** Returns the IP address of the first node. */
  public String host() {
    return address().getAddress().getHostAddress();
  }

  /** Returns the CQL port of the first node. */
  public int port() {
    return address().getPort();
  }

  /** Returns the name of the nodes' data center. */
  public String datacenter() {
    return datacenter;
  }

  /** Returns all nodes. */
  public List<Node> nodes() {
    return List.copyOf(nodes);
  }

  /** Returns the node with the given index, counted from 0. */
  public Node node(int index) {
    return nodes.get(index);
  }

  /** Returns what the nodes have logged so far. This also works after the database is closed. */
  public String log() {
    return server.log();
  }

  /** Stops all nodes, and waits until their process has ended. Further calls do nothing. */
  @Override
  public void close() {
    server.stop();
  }

  /** The options of a database. They are immutable, so parallel tests can share them: each method returns a changed copy. */
  public static final class Options {
    private final List<String> request;

    private Options(List<String> request) {
      this.request = request;
    }

    private Options with(String word) {
      List<String> longer = new ArrayList<>(request);
      longer.add(word);
      return new Options(longer);
    }

    /** Sets the number of nodes, from 1 to 9. */
    public Options nodes(int count) {
      return with("nodes=" + count);
    }

    /** Sets a setting of cassandra.yaml on all nodes. The value is read as YAML. */
    public Options setting(String name, String value) {
      return with("setting=" + name + "=" + value);
    }

    /** Adds a CQL file. A new database runs its files in the order in which they were added. */
    public Options cql(Path file) {
      return with("cql=" + file);
    }

    /** Keeps the data in a folder instead of in memory. */
    public Options directory(Path folder) {
      return with("directory=" + folder);
    }

    /** Starts a database on free ports, and returns when clients can connect. */
    public Helenus start() {
      Server server = new Server();
      try {
        return new Helenus(server, server.ask(request.toArray(new String[0])));
      } catch (RuntimeException e) {
        server.end();
        throw e;
      }
    }
  }

  /** One node of a database. */
  public static final class Node {
    private final Server server;
    private final String index;
    private final InetSocketAddress address;

    private Node(Server server, int index, String address) {
      String[] parts = address.split(":");
      this.server = server;
      this.index = Integer.toString(index);
      this.address = new InetSocketAddress(parts[0], Integer.parseInt(parts[1]));
    }

    /** Returns where clients connect. The address stays the same when the node is killed and revived. */
    public InetSocketAddress address() {
      return address;
    }

    /** Ends the node as if its process were killed. */
    public void kill() {
      server.ask("kill", index);
    }

    /** Starts a killed node again with its data, and returns when clients can connect. */
    public void revive() {
      server.ask("revive", index);
    }

    /** Blocks the traffic between the node and the other nodes. Clients still reach the node. */
    public void cutOff() {
      server.ask("cut-off", index);
    }

    /** Delays everything that clients and other nodes send to the node. */
    public void slow(Duration delay) {
      server.ask("slow", index, delay.toNanos() + "ns");
    }

    /** Delays everything that other nodes send to the node. */
    public void slowLink(Duration delay) {
      server.ask("slow-link", index, delay.toNanos() + "ns");
    }

    /** Delays each read, write and sync of the node's files. */
    public void slowDisk(Duration delay) {
      server.ask("slow-disk", index, delay.toNanos() + "ns");
    }

    /** Undoes {@link #cutOff}, {@link #slow}, {@link #slowLink} and {@link #slowDisk}. */
    public void heal() {
      server.ask("heal", index);
    }
  }
}
