// Finds the Helenus program.
"use strict";

const { existsSync } = require("node:fs");
const { join } = require("node:path");

const advice = "Set HELENUS_BIN to the path of a Helenus program that can run here.";

class HelenusError extends Error {
  name = "HelenusError";
}

/** @type {typeof import("./types").program} */
function program() {
  if (process.env.HELENUS_BIN) return process.env.HELENUS_BIN;
  const platform = `${process.platform}-${process.arch}`;
  const file = process.platform === "win32" ? "helenus.exe" : "helenus";
  const own = join(__dirname, "bin", platform, file);
  try {
    return existsSync(own) ? own : require.resolve(`@helenusdb/${platform}/bin/${file}`);
  } catch (cause) {
    throw new HelenusError(`There is no program for ${platform} in this package or its dependencies. With pnpm or Yarn, add a release's file *-npm-all.tgz. ${advice}`, { cause });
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
