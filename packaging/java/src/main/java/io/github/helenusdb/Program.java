package io.github.helenusdb;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Locale;

/** Finds the Helenus program, and unpacks it from the jar for this platform. */
final class Program {
  static final String ADVICE = "Set HELENUS_BIN to the path of a Helenus program that can run here.";

  private static Path unpacked;

  private Program() {}

  static synchronized Path path() {
    String given = System.getenv("HELENUS_BIN");
    if (given != null && !given.isEmpty()) {
      return Path.of(given);
    }
    if (unpacked == null || !Files.exists(unpacked)) {
      try {
        unpacked = unpack(platform());
      } catch (IOException e) {
        throw new HelenusException("Cannot unpack the program (" + e + "). " + ADVICE, e);
      }
    }
    return unpacked;
  }

  /** Returns the operating system and the processor as Go names them, such as linux-amd64. */
  private static String platform() {
    String system = System.getProperty("os.name").toLowerCase(Locale.ROOT).split(" ")[0];
    String processor = System.getProperty("os.arch").replace("x86_64", "amd64").replace("aarch64", "arm64");
    return (system.equals("mac") ? "darwin" : system) + "-" + processor;
  }

  /** Unpacks the program once into the user's cache. A known path in the shared temporary folder would let other users plant a program. */
  private static Path unpack(String platform) throws IOException {
    String name = platform.startsWith("windows") ? "helenus.exe" : "helenus";
    String checksum;
    try (InputStream in = open(platform, "sha256")) {
      checksum = new String(in.readAllBytes(), StandardCharsets.US_ASCII);
    }
    try {
      Path cached = Files.createDirectories(cache().resolve(checksum)).resolve(name);
      return Files.isExecutable(cached) ? cached : copy(platform, cached);
    } catch (IOException noCache) {
      // The user of a container often has no home folder. This private copy serves just this JVM.
      Path folder = Files.createTempDirectory("helenus-");
      folder.toFile().deleteOnExit();
      folder.resolve(name).toFile().deleteOnExit();
      return copy(platform, folder.resolve(name));
    }
  }

  private static Path cache() throws IOException {
    String given = System.getenv("XDG_CACHE_HOME");
    Path cache = given == null || given.isEmpty() ? Path.of(System.getProperty("user.home"), ".cache") : Path.of(given);
    if (!cache.isAbsolute()) {
      throw new IOException("the user has no cache folder");
    }
    return cache.resolve("helenus");
  }

  /** Writes the program under another name first, so that other JVMs never see a partial file. */
  private static Path copy(String platform, Path target) throws IOException {
    Path partial = Files.createTempFile(target.getParent(), "partial-", null);
    try {
      try (InputStream in = open(platform, target.getFileName().toString()); FileOutputStream out = new FileOutputStream(partial.toFile())) {
        in.transferTo(out);
        out.getFD().sync();
      }
      if (!partial.toFile().setExecutable(true)) {
        throw new IOException("cannot make " + partial + " executable");
      }
      return Files.move(partial, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
  }

  private static InputStream open(String platform, String name) {
    InputStream in = Program.class.getClassLoader().getResourceAsStream("META-INF/helenus/" + platform + "/" + name);
    if (in == null) {
      throw new HelenusException("There is no program for this platform: the class path has no jar helenus-" + platform + ". " + ADVICE);
    }
    return in;
  }
}
