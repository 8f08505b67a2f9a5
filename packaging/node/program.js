// Finds the Helenus program.
"use strict";

const advice = "Set HELENUS_BIN to the path of a Helenus program that can run here.";

class HelenusError extends Error {
  name = "HelenusError";
}

/** @type {typeof import("./types").program} */
function program() {
  if (process.env.HELENUS_BIN) return process.env.HELENUS_BIN;
  const name = `@helenusdb/${process.platform}-${process.arch}`;
  try {
    return require.resolve(`${name}/bin/helenus${process.platform === "win32" ? ".exe" : ""}`);
  } catch (cause) {
    throw new HelenusError(`There is no program for this platform: the optional dependency ${name} was not built or not installed. ${advice}`, { cause });
  }
}

/**
 * Returns the error for a program that the operating system has refused to run.
 * @param {string} path
 * @param {unknown} cause
 * @returns {HelenusError}
 */
function cannotRun(path, cause) {
  return new HelenusError(`Cannot run ${path} (${cause}). The file must be executable, and its folder must allow programs to run. ${advice}`, { cause });
}

module.exports = { HelenusError, advice, cannotRun, program };
