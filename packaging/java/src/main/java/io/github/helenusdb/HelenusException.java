package io.github.helenusdb;

/** A database could not start, or could not carry out a request. */
public final class HelenusException extends RuntimeException {
  private static final long serialVersionUID = 1;

  HelenusException(String message) {
    super(message);
  }

  HelenusException(String message, Throwable cause) {
    super(message, cause);
  }
}
