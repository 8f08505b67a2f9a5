// The client of helenus test-server, whose protocol is described in docs/test-protocol.md.
"use strict";

const { spawn } = require("node:child_process");
const { createInterface } = require("node:readline");
const { HelenusError, advice, cannotRun, program } = require("./program.js");

/** One process of the program. */
class Server {
  #child;
  /** @type {string[]} */
  #log = [];
  /** @type {{resolve(result: string): void, reject(error: Error): void}[]} The requests that await their answers, oldest first. */
  #pending = [];
  #answered = false;
  /** @type {Error | undefined} The error for all further requests, once the process has ended. */
  #failure;
  /** @type {Promise<void>} */
  #closed;
  /** @type {Promise<void> | undefined} */
  #stopping;

  constructor() {
    const path = program();
    try {
      this.#child = spawn(path, ["test-server"], { windowsHide: true });
    } catch (error) {
      throw cannotRun(path, error);
    }
    this.#child.on("error", (error) => (this.#failure = cannotRun(path, error)));
    this.#child.stdin.on("error", () => {}); // if the process has ended, its output says why
    createInterface(this.#child.stdout).on("line", (line) => this.#receive(line));
    createInterface(this.#child.stderr).on("line", (line) => this.#log.push(line));
    this.#closed = new Promise((resolve) => {
      this.#child.on("close", (code, signal) => {
        const summary = `${path} has ended with code ${code ?? signal}.${this.#answered ? "" : ` ${advice}`}`;
        this.#failure ??= new HelenusError([summary, ...this.#log].join("\n"));
        for (const request of this.#pending.splice(0)) request.reject(this.#failure);
        resolve();
      });
    });
  }

  /**
   * Sends a request, and returns its result.
   * @param {string[]} words
   * @returns {Promise<string>}
   */
  ask(...words) {
    return new Promise((resolve, reject) => {
      if (this.#stopping) throw new HelenusError("The database has stopped.");
      if (this.#failure) throw this.#failure;
      this.#child.stdin.write(`${words.map(encodeURIComponent).join(" ")}\n`);
      this.#pending.push({ resolve, reject });
      this.#holdEventLoop();
    });
  }

  /** @param {string} line */
  #receive(line) {
    const [status] = line.split(" ", 1);
    const text = line.slice(status.length + 1);
    if (status !== "ok" && status !== "error") {
      this.#log.push(status === "log" ? text : line);
      return;
    }
    this.#answered = true;
    const request = this.#pending.shift();
    this.#holdEventLoop();
    if (status === "ok") request?.resolve(text);
    else request?.reject(new HelenusError(text));
  }

  /** Keeps Node.js running only while somebody waits for the process, so that a forgotten database does not hang a test run. */
  #holdEventLoop() {
    const pipes = /** @type {import("node:net").Socket[]} */ ([this.#child.stdin, this.#child.stdout, this.#child.stderr]);
    for (const handle of [this.#child, ...pipes]) {
      if (this.#pending.length > 0 || this.#stopping) handle.ref();
      else handle.unref();
    }
  }

  /** @returns {Promise<string>} the log so far, even if the process has ended */
  async log() {
    await this.ask("log").catch(() => {});
    return this.#log.join("\n");
  }

  /** @returns {Promise<void>} */
  stop() {
    if (this.#stopping) return this.#closed;
    this.#stopping = this.ask("stop").then(() => {}).finally(() => this.#closed);
    return this.#stopping;
  }
}

module.exports = { Server };
