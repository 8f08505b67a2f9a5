// Compares 100 starts through the package with 100 starts of the plain program, in alternation.
const assert = require("node:assert");
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const { createInterface } = require("node:readline");
const { program, start } = require("helenus");

/** @returns {Promise<number>} */
async function throughPackage() {
  const began = performance.now();
  const db = await start();
  const took = performance.now() - began;
  await db.stop();
  return took;
}

/** @returns {Promise<number>} */
async function plain() {
  const began = performance.now();
  const node = spawn(program(), ["start", "--memory", "--port", "0", "--admin-port", "0"]);
  for await (const line of createInterface(node.stderr)) {
    if (!line.includes("Startup complete")) continue;
    const took = performance.now() - began;
    node.kill("SIGKILL");
    await once(node, "exit");
    return took;
  }
  throw new Error("the node did not start");
}

/** @returns {Promise<void>} */
async function main() {
  /** @type {number[][]} */
  const pairs = [];
  while (pairs.length < 100) pairs.push([await throughPackage(), await plain()]);
  const [packaged, direct] = [0, 1].map((side) => pairs.map((pair) => pair[side]).sort((a, b) => a - b)[50]);
  console.log(`Node.js: median start ${packaged.toFixed(1)} ms, helenus start --memory ${direct.toFixed(1)} ms, ratio ${(packaged / direct).toFixed(2)}`);
  assert.ok(packaged <= 2 * direct);
}

main();
