// Databases for tests. types.d.ts documents the exports. This one CommonJS module serves both require and import.
"use strict";

const { HelenusError, program } = require("./program.js");
const { Server } = require("./server.js");

/** @type {typeof import("./types").start} */
async function start({ nodes: count = 1, settings = {}, cql = [], directory, ...others } = {}) {
  const [unknown] = Object.keys(others);
  if (unknown) throw new HelenusError(`unknown option "${unknown}": the options are nodes, settings, cql and directory`);
  const words = [
    `nodes=${count}`,
    ...Object.entries(settings).map(([name, value]) => `setting=${name}=${typeof value === "string" ? value : JSON.stringify(value)}`),
    ...[cql].flat().map((path) => `cql=${path}`),
    ...(directory === undefined ? [] : [`directory=${directory}`]),
  ];
  const server = new Server();
  const stop = () => server.stop();
  const started = await server.ask("start", ...words).catch(async (error) => {
    await stop().catch(() => {}); // the error of the start says more
    throw error;
  });
  const [addresses] = started.split(" ", 1);
  const nodes = addresses.split(",").map((address, index) => newNode(server, index, address));
  const { host, port, address } = nodes[0];
  return { host, port, address, nodes, datacenter: started.slice(addresses.length + 1), log: () => server.log(), stop, [Symbol.asyncDispose]: stop };
}

/**
 * @param {Server} server
 * @param {number} index
 * @param {string} address
 * @returns {import("./types").Node}
 */
function newNode(server, index, address) {
  const [host, port] = address.split(":");
  /** @type {(verb: string, ...args: string[]) => Promise<void>} */
  const ask = async (verb, ...args) => {
    await server.ask(verb, String(index), ...args);
  };
  return {
    host,
    port: Number(port),
    address,
    kill: () => ask("kill"),
    revive: () => ask("revive"),
    cutOff: () => ask("cut-off"),
    slow: (milliseconds) => ask("slow", `${milliseconds}ms`),
    slowLink: (milliseconds) => ask("slow-link", `${milliseconds}ms`),
    slowDisk: (milliseconds) => ask("slow-disk", `${milliseconds}ms`),
    heal: () => ask("heal"),
  };
}

/** @type {typeof import("./types").startFor} */
async function startFor(test, options) {
  if (!test || !("onTestFinished" in test || "after" in test)) {
    throw new HelenusError("startFor needs the context of a test of Vitest or node:test. With other test runners, call start and stop.");
  }
  // The hooks are registered before the start has finished, because the test may time out meanwhile.
  const starting = start(options);
  const ignore = () => {}; // the caller gets the error of a failed start
  const stop = () => starting.then((db) => db.stop(), ignore);
  const showLog = () => starting.then(async (db) => console.error(`Helenus log:\n${await db.log()}`), ignore);
  if ("onTestFinished" in test) {
    test.onTestFailed(showLog);
    test.onTestFinished(stop);
  } else {
    test.after(async () => {
      if (test.error) await showLog();
      await stop();
    });
  }
  return starting;
}

module.exports = { HelenusError, program, start, startFor };
