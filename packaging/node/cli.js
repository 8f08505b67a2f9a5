#!/usr/bin/env node
// The command helenus, which passes its arguments to the program.
"use strict";

const { spawn } = require("node:child_process");
const { constants } = require("node:os");
const { isatty } = require("node:tty");
const { cannotRun, program } = require("./program.js");

/** @param {unknown} error */
function fail(error) {
  console.error("helenus:", error instanceof Error ? error.message : error);
  process.exit(1);
}

try {
  const path = program();
  // A node would take the variable for a setting. And if the variable names this very command, the command would call itself forever.
  delete process.env.HELENUS_BIN;
  const child = spawn(path, process.argv.slice(2), { stdio: "inherit" });
  child.on("error", (error) => fail(cannotRun(path, error)));
  child.on("exit", (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
  process.on("SIGTERM", () => child.kill("SIGTERM"));
  process.on("SIGINT", () => {
    if (!isatty(0)) child.kill("SIGINT"); // a terminal sends Ctrl-C to the program itself
  });
} catch (error) {
  fail(error);
}
