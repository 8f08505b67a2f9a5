import { argv } from "node:process";
import { Client } from "cassandra-driver";

/** @type {(client: Client, owner: string, id: number, body: string) => Promise<void>} */
export async function add(client, owner, id, body) {
  await client.execute("INSERT INTO app.notes (owner, id, body) VALUES (?, ?, ?)", [owner, id, body], { prepare: true });
}

/** @type {(client: Client, owner: string) => Promise<string[]>} */
export async function list(client, owner) {
  const result = await client.execute("SELECT body FROM app.notes WHERE owner = ?", [owner], { prepare: true });
  return result.rows.map((row) => row.body);
}

if (argv[1] === import.meta.filename) {
  const client = new Client({ contactPoints: ["127.0.0.1"], localDataCenter: "datacenter1" });
  await add(client, "ryan", 1, "Hello from Node.js");
  console.log((await list(client, "ryan")).join("\n"));
  await client.shutdown();
}
