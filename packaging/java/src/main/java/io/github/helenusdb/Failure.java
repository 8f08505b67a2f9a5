package io.github.helenusdb;

/** Says how statements fail. It is immutable: each method returns a changed copy. */
public final class Failure {
  final String error;
  final int times;
  final boolean applied;

  private Failure(String error, int times, boolean applied) {
    this.error = error;
    this.times = times;
    this.applied = applied;
  }

  /** Makes one statement fail without effect, with an error such as "write_timeout", "unavailable" or "disconnect". */
  public static Failure of(String error) {
    return new Failure(error, 1, false);
  }

  /** Sets the number of statements that fail. */
  public Failure times(int count) {
    return new Failure(error, count, applied);
  }

  /** Lets each statement take effect before it fails. */
  public Failure applied() {
    return new Failure(error, times, true);
  }
}
