// A suite of 100 tests on 50 tables, which run.sh times. If SUITE_CASSANDRA names a host, the tests truncate that server's tables.
import { Client } from "cassandra-driver";
import { resetAfter, start } from "helenus";
import { afterAll, beforeEach, expect, test } from "vitest";

const cassandra = process.env.SUITE_CASSANDRA;
const allTables = 50;

const db = await start({ cql: "suite.cql", keyspace: "shop" });
const client = new Client({ ...db.clientOptions, ...(cassandra && { contactPoints: [cassandra], protocolOptions: { port: 9042 } }) });
beforeEach((t) => resetAfter(t, db));
afterAll(() => client.shutdown().then(db.stop));

async function writeAndRead(first: number, tables: number): Promise<void> {
  for (let i = 0; i < tables; i++) {
    const table = `t${(first + i) % allTables}`;
    for (let item = 0; item < 5; item++) await client.execute(`INSERT INTO ${table} (owner, id) VALUES (?, ?)`, [first, item], { prepare: true });
    expect((await client.execute(`SELECT * FROM ${table}`)).rows).toHaveLength(5);
  }
}

async function truncate(): Promise<void> {
  for (let table = 0; table < allTables; table++) await client.execute(`TRUNCATE t${table}`);
}

test.for([...Array(100).keys()])("items %i", async (number) => {
  await writeAndRead(number, 3);
  if (cassandra) await truncate();
});

test.for([3, allTables])("costs with %i tables", async (tables) => {
  await db.checkpoint();
  const times: number[][] = [[], []];
  for (let round = 0; round < 42; round++) {
    await db.reset();
    await writeAndRead(0, tables);
    const began = performance.now();
    await (round % 2 === 0 ? db.reset() : truncate());
    times[round % 2].push(performance.now() - began);
  }
  const [reset, truncation] = times.map((list) => list.sort((a, b) => a - b)[10]);
  process.stdout.write(`Node.js, ${tables} tables written: reset ${reset.toFixed(2)} ms, truncation ${truncation.toFixed(2)} ms, ratio ${(reset / truncation).toFixed(3)}\n`);
});
