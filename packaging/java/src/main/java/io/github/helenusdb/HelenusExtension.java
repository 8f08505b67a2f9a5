package io.github.helenusdb;

import java.lang.reflect.Constructor;
import java.util.Objects;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.opentest4j.TestAbortedException;

/**
 * A JUnit 5 extension that fills parameters of the type {@link Helenus}, and prints the database's log when a test fails.
 *
 * <p>Each test gets a new database, which its {@code BeforeEach} and {@code AfterEach} methods get too. If a {@code BeforeAll} method has
 * such a parameter, all tests of the class share that database.
 */
public final class HelenusExtension implements ParameterResolver, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private static final String CHECKPOINT = "junit";
  /** The key under which a test that will be undone stores where its part of the log begins. */
  private static final String LOG_START = "log start";

  private final Helenus.Options options; // null if the caller has started the database
  private final Helenus shared; // null if the extension starts the databases
  private final boolean resets;

  /** Starts databases with the default options. {@code ExtendWith} uses this constructor. */
  public HelenusExtension() {
    this(Helenus.options());
  }

  /** Starts databases with the given options. Put the extension into a field with {@code RegisterExtension}. */
  public HelenusExtension(Helenus.Options options) {
    this(Objects.requireNonNull(options), null, false);
  }

  private HelenusExtension(Helenus.Options options, Helenus shared, boolean resets) {
    this.options = options;
    this.shared = shared;
    this.resets = resets;
  }

  /** Returns an extension that gives all tests a running database, and never closes it. A cached Spring context needs such a database. */
  public static HelenusExtension sharing(Helenus db) {
    return new HelenusExtension(null, Objects.requireNonNull(db), false);
  }

  /**
   * Returns an extension like {@link #sharing} that undoes the changes of each test and its {@code BeforeEach} methods. The tests must not run
   * in parallel.
   */
  public static HelenusExtension resetting(Helenus db) {
    return new HelenusExtension(null, Objects.requireNonNull(db), true);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    if (resets) {
      shared.checkpoint(CHECKPOINT);
      store(context).put(LOG_START, shared.log().length());
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Helenus.class;
  }

  @Override
  public Helenus resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Helenus db = current(context);
    if (db == null) {
      // JUnit calls a constructor in the context of its class, so the tests would share the database without having asked for that.
      if (parameter.getDeclaringExecutable() instanceof Constructor) {
        throw new ParameterResolutionException("Declare the Helenus parameter on a test, a BeforeEach method or a BeforeAll method.");
      }
      db = options.start();
      store(context).put(Helenus.class, db);
    }
    return db;
  }

  @Override
  public void afterEach(ExtensionContext context) {
    finish(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    finish(context);
  }

  private void finish(ExtensionContext context) {
    Helenus db = current(context);
    Integer logStart = store(context).remove(LOG_START, Integer.class);
    if (db != null && context.getExecutionException().filter(e -> !(e instanceof TestAbortedException)).isPresent()) {
      System.err.println("Helenus log of " + context.getDisplayName() + ":\n" + db.log().substring(logStart == null ? 0 : logStart));
    }
    if (logStart != null) {
      db.reset(CHECKPOINT);
    }
    // Unlike get, remove does not look into the enclosing contexts, so a test does not close the database of its class.
    Helenus own = store(context).remove(Helenus.class, Helenus.class);
    if (own != null) {
      own.close();
    }
  }

  private Helenus current(ExtensionContext context) {
    return shared != null ? shared : store(context).get(Helenus.class, Helenus.class);
  }

  private ExtensionContext.Store store(ExtensionContext context) {
    return context.getStore(ExtensionContext.Namespace.create(this));
  }
}
