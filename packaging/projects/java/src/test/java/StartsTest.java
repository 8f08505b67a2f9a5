import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.helenusdb.Helenus;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Compares 100 starts through the package with 100 starts of the plain program, in alternation. */
class StartsTest {
  @Test
  void startTakesAtMostTwiceAsLong() throws Exception {
    double[] packaged = new double[100];
    double[] plain = new double[100];
    for (int i = 0; i < 100; i++) {
      packaged[i] = throughPackage() / 1e6;
      plain[i] = plain() / 1e6;
    }
    Arrays.sort(packaged);
    Arrays.sort(plain);
    System.out.printf("Java: median start %.1f ms, helenus start --memory %.1f ms, ratio %.2f%n", packaged[50], plain[50], packaged[50] / plain[50]);
    assertTrue(packaged[50] <= 2 * plain[50]);
  }

  private static long throughPackage() {
    long began = System.nanoTime();
    try (var db = Helenus.start()) {
      return System.nanoTime() - began;
    }
  }

  private static long plain() throws Exception {
    long began = System.nanoTime();
    Process node = new ProcessBuilder(Helenus.program().toString(), "start", "--memory", "--port", "0", "--admin-port", "0").start();
    try {
      assertTrue(new BufferedReader(new InputStreamReader(node.getErrorStream())).lines().anyMatch(line -> line.contains("Startup complete")));
      return System.nanoTime() - began;
    } finally {
      node.destroyForcibly().waitFor();
    }
  }
}
