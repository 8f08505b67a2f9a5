// The calls that control a whole database. types.d.ts documents them.
"use strict";

const { URLSearchParams } = require("node:url");
const { HelenusError } = require("./program.js");

/**
 * Returns the words NAME=VALUE for the defined properties of an object. The program refuses unknown names.
 * @param {object} options
 * @returns {string[]}
 */
function named(options) {
  if (typeof options !== "object" || options === null) throw new HelenusError(`expected an object with options, not ${options}`);
  return Object.entries(options).flatMap(([name, value]) => {
    if (typeof value === "object") throw new HelenusError(`the option ${name} takes a plain value, not ${value}`);
    return value === undefined ? [] : [`${name}=${value}`];
  });
}

/**
 * @param {string} word
 * @returns {import("./types").Statement}
 */
function parseStatement(word) {
  const fields = new URLSearchParams(word);
  const { text, level, read, returned, error } = Object.fromEntries(fields);
  return { text, tables: fields.getAll("table"), level, rowsRead: Number(read), rowsReturned: Number(returned), error: error || undefined };
}

/**
 * @param {import("./server.js").Server} server
 * @returns {import("./types").Control}
 */
function newControl(server) {
  /** @type {(verb: string, ...options: object[]) => Promise<void>} */
  const ask = async (verb, ...options) => {
    await server.ask(verb, ...options.flatMap(named));
  };
  return {
    checkpoint: (name) => ask("checkpoint", { name }),
    reset: (name) => ask("reset", { name }),
    advance: (milliseconds) => ask("advance", { by: `${milliseconds}ms` }),
    fail: (error, options = {}) => ask("fail", { error }, options),
    async hold(match = {}) {
      const hold = await server.ask("hold", ...named(match));
      return { wait: (milliseconds = 10_000) => ask("wait", { hold, timeout: `${milliseconds}ms` }), release: () => ask("release", { hold }) };
    },
    statements: async () => (await server.ask("statements")).split(" ").filter(Boolean).map(parseStatement),
  };
}

module.exports = { named, newControl };
