package io.github.helenusdb;

import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URISyntaxException;
import java.net.URL;
import java.nio.file.FileSystemNotFoundException;
import java.nio.file.Path;
import java.util.Objects;

/** Finds resources of the class path for the program, which reads them itself. */
final class Resources {
  private Resources() {}

  /** Returns the path of a resource, or JAR!/NAME if the resource is in a jar. */
  static String locate(String name) {
    ClassLoader loader = Objects.requireNonNullElse(Thread.currentThread().getContextClassLoader(), Resources.class.getClassLoader());
    URL url = loader.getResource(name.replaceFirst("^/", ""));
    if (url == null) {
      throw new HelenusException("The class path has no resource " + name + ".");
    }
    try {
      if (!url.getProtocol().equals("jar")) {
        return Path.of(url.toURI()).toString();
      }
      JarURLConnection jar = (JarURLConnection) url.openConnection();
      return Path.of(jar.getJarFileURL().toURI()) + "!/" + jar.getEntryName();
    } catch (IOException | URISyntaxException | FileSystemNotFoundException e) {
      throw new HelenusException("The resource " + url + " is neither a file nor in a jar: give its text to cql.", e);
    }
  }
}
