// Executes the steps of package applications through the Node.js driver. The argument is the host of a node.
'use strict';

const readline = require('node:readline');
const { Client, types } = require('cassandra-driver');

/** @typedef {{text: string, values: number[], take: string, pageSize: number, prepared: boolean}} Call */
/** @typedef {{rows: string[]} | {error: string}} Outcome */

const client = new Client({ contactPoints: [process.argv[2]], localDataCenter: 'datacenter1' });

/**
 * @param {types.ResultSet} result
 * @param {string} shortcut
 * @returns {Promise<string[]>}
 */
async function take(result, shortcut) {
  const rows = [];
  switch (shortcut) {
    case 'applied':
      return [String(result.wasApplied())];
    case 'first':
      return result.first() ? [result.first().get(0)] : [];
    case 'page':
      return result.rows.map((row) => row.get(0));
    case 'all':
      for await (const row of result) rows.push(row.get(0));
  }
  return rows;
}

/**
 * @param {Call} call
 * @returns {Promise<Outcome>}
 */
async function run(call) {
  try {
    const options = { prepare: call.prepared, consistency: types.consistencies.quorum, fetchSize: call.pageSize || undefined };
    return { rows: await take(await client.execute(call.text, call.values, options), call.take) };
  } catch (error) {
    return { error: String(error) };
  }
}

/** @returns {Promise<void>} */
async function main() {
  await client.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    /** @type {{calls: Call[], pipelined: boolean}} */
    const step = JSON.parse(line);
    const outcomes = [];
    for (const call of step.calls) outcomes.push(step.pipelined ? run(call) : await run(call));
    console.log(JSON.stringify(await Promise.all(outcomes)));
  }
  await client.shutdown();
}

main();
