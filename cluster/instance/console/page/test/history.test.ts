// What the views Load and Statements show of a small cluster. The tests share a page, and run in order.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { Page } from "playwright-core";
import type { Past } from "../src/past";
import { card, cells, eventually, show, Site, tier3 } from "./site";

let site: Site;
let page: Page;

before(async () => {
  site = await Site.open();
  for (const n of [1, 2]) {
    site.start(n, { HELENUS_MIN_TRACKED_PARTITION_SIZE: "1KiB", HELENUS_MIN_TRACKED_PARTITION_TOMBSTONE_COUNT: "2" }, `--dc=dc${n}`);
    await site.ready(n);
  }
  await site.cqlsh(`CREATE KEYSPACE ks WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1, 'dc2': 1};
    CREATE TABLE ks.t (k int PRIMARY KEY); SELECT * FROM ks.t;`);
  page = await site.visit();
});
afterEach(() => assert.deepEqual(site.errors.splice(0), []));
after(() => site.close());

/** nextPast waits until the page has drawn an answer in which node 2 passes a check. The page asks again only after it has taken an answer. */
async function nextPast(check: (node: Past["nodes"][number]) => unknown): Promise<void> {
  await page.waitForResponse(async (r) => r.url().endsWith("/past") && Boolean(check(((await r.json()) as Past).nodes[1]!)));
  await page.waitForRequest((r) => r.url().endsWith("/past"));
}

test("each data center has its own ring and nodes", async () => {
  for (const n of [1, 2]) {
    const center = card(page, `Data center dc${n}`);
    await center.getByRole("img", { name: "16 tokens, 1 of 1 nodes up" }).waitFor();
    assert.deepEqual((await center.locator(".node h4").allTextContents()).map((text) => text.split(" ")[0]), [site.host(n)]);
  }
});

test("the list of statements leaves out the console's own until they are asked for", async () => {
  await show(page, "Schema");
  await page.getByRole("listbox").selectOption("KEYSPACE ks");
  await card(page, "CQL of keyspace ks").getByText("CREATE KEYSPACE").waitFor();
  await show(page, "Statements");
  await page.getByLabel("Totals since the nodes started").check();
  const listed = async (): Promise<string> => (await cells(card(page, "Since the nodes started"))).map(([text]) => text).join("\n");
  await eventually(async () => assert.match(await listed(), /FROM ks\.t/));
  assert.doesNotMatch(await listed(), /system|DESCRIBE/);
  await page.getByRole("button", { name: "reads of system tables" }).click();
  await eventually(async () => assert.match(await listed(), /FROM system_schema\.keyspaces/));
});

test("the costliest statements leave out the console's own", async () => {
  await show(page, "Load");
  const costliest = card(page, "Costliest in the cluster");
  await costliest.locator("article").first().waitFor();
  assert.doesNotMatch(await costliest.innerText(), /FROM system|DESCRIBE/);
});

test("the largest partitions of all nodes are listed by key, each once", async () => {
  await site.cqlsh(`CONSISTENCY ALL; CREATE KEYSPACE far WITH replication = {'class': 'NetworkTopologyStrategy', 'dc2': 1};
    CREATE TABLE far.t (k text PRIMARY KEY, v text); INSERT INTO far.t (k, v) VALUES ('remote', '${"x".repeat(4096)}');
    CREATE TABLE ks.queue (k text, c int, v text, PRIMARY KEY (k, c)); INSERT INTO ks.queue (k, c, v) VALUES ('wide', 0, '${"x".repeat(2048)}');
    DELETE FROM ks.queue WHERE k = 'jobs' AND c IN (1, 2, 3);`);
  await site.nodetool(1, "--all-nodes flush");
  const largest = card(page, "Largest partitions of the cluster");
  await largest.getByRole("button", { name: "Find" }).click();
  const both = `${site.host(1)}, ${site.host(2)}`;
  await eventually(async () => assert.deepEqual((await cells(largest)).filter(([table]) => !table!.startsWith("system")).map((row) => row.join().replace(/\.\d+ KiB/, " KiB")), [
    `far.t,remote,${site.host(2)},4 KiB`, `ks.queue,wide,${both},2 KiB`, `ks.queue,jobs,${both},3`,
  ]));
});

test("a dead node keeps its line for the time before its death", async () => {
  await show(page, "Load");
  await nextPast((node) => (node.covered?.filter(Boolean).length ?? 0) > 2);
  await page.getByLabel("Load of").selectOption(`node ${site.host(2)}`);
  await card(page, "Processor").getByText(site.host(2)).waitFor();
  // A selection makes the legend show the highest values in it.
  const hash = await page.evaluate(() => location.hash);
  await page.goto(`${site.url(1)}${hash}&selected=2000-01-01T00:00:00Z/2100-01-01T00:00:00Z`);
  await eventually(async () => assert.match(await card(page, "Processor").locator("dd").innerText(), /\d/));
  await site.kill(2);
  await nextPast((node) => node.silence === "down");
  assert.match(await card(page, "Processor").locator("dd").innerText(), /\d/);
});

tier3("two crashes at about the same time stay two events", async () => {
  const page = await site.visit();
  await page.route("**/past", async (route) => {
    const past = (await (await route.fetch()).json()) as Past;
    past.nodes.forEach((node, i) => (node.events = [{ at: past.to - 3000 - i * 1000, kind: "crash", text: "Crashed" }, { at: past.to - 2000, kind: "start", text: "Started" }]));
    await route.fulfill({ json: past });
  });
  await show(page, "Load");
  const events = page.getByRole("list", { name: "Events" });
  await events.waitFor();
  assert.deepEqual(await Promise.all(["Crashed", "Started"].map((text) => events.getByText(text).count())), [2, 1]);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
