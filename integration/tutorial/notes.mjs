import { Client } from "cassandra-driver";

const client = new Client({ contactPoints: ["127.0.0.1"], localDataCenter: "datacenter1", keyspace: "app" });

/**
 * @param {string} owner
 * @returns {Promise<string[]>}
 */
async function list(owner) {
  const result = await client.execute("SELECT body FROM notes WHERE owner = ?", [owner], { prepare: true });
  return result.rows.map((row) => row.body);
}

await client.execute("INSERT INTO notes (owner, id, body) VALUES (?, ?, ?)", ["ryan", 1, "Hello from Node.js"], { prepare: true });
console.log((await list("ryan")).join("\n"));
await client.shutdown();
