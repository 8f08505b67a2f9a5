// A ring with the real driver.
import { Client, types } from "cassandra-driver";
import { startFor } from "helenus";
import { expect, test } from "vitest";

test("QUORUM works while a node is killed", async (t) => {
  const db = await startFor(t, { nodes: 3, cql: "schema.cql", settings: { write_request_timeout: "20s", read_request_timeout: "20s" } });
  const client = new Client({
    ...db.clientOptions,
    socketOptions: { connectTimeout: 60_000, readTimeout: 60_000 },
    queryOptions: { consistency: types.consistencies.quorum, isIdempotent: true },
  });
  t.onTestFinished(() => client.shutdown());
  await client.connect();
  await db.nodes[2].kill();
  const insert = "INSERT INTO shop.items (id, name) VALUES (2, 'saw')";
  await client.execute(insert);
  const { rows } = await client.execute("SELECT name FROM shop.items WHERE id IN (1, 2)");
  expect(rows.map((row) => row.name)).toEqual(["hammer", "saw"]);
  await expect(client.execute(insert, [], { consistency: types.consistencies.all })).rejects.toThrow("ALL");
});
