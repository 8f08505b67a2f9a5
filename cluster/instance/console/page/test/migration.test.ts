import assert from "node:assert/strict";
import { test } from "node:test";
import { card, Site } from "./site";

test("the cluster's view follows a live migration", async (t) => {
  const [origin, site] = [await Site.open(), await Site.open()];
  t.after(() => Promise.all([origin.close(), site.close()]));
  for (const s of [origin, site]) s.start(1);
  await Promise.all([origin.ready(1), site.ready(1)]);
  await origin.cqlsh(`CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
    CREATE TABLE ks.t (k int PRIMARY KEY); INSERT INTO ks.t (k) VALUES (1); INSERT INTO ks.t (k) VALUES (2);`);
  const shown = card(await site.visit(), "Live migration");
  await site.migrate("mirror", `${origin.host(1)}:${origin.ports.cql}`);
  await shown.getByText("Phase mirror: the origin decides. This node has 0 open keys").waitFor();
  await site.migrate("copy");
  await shown.getByText("2 rows").waitFor();
  await site.migrate("abort", "--drop-keyspaces");
  await shown.waitFor({ state: "detached" });
  assert.deepEqual(site.errors, []);
});
