// Each view against a ring of three under load. The tests share the ring, and run in order.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { Locator, Page, Response } from "playwright-core";
import type { NodeVitals } from "../src/vitals";
import { card, cells, eventually, marked, run, saved, show, Site } from "./site";

let site: Site;
let page: Page;

const settings = { HELENUS_SLOW_QUERY_LOG_TIMEOUT: "5ms", HELENUS_WRITE_REQUEST_TIMEOUT: "20s", HELENUS_READ_REQUEST_TIMEOUT: "20s" };
const replication = "WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}";

const bench = (load: string, ...more: string[]): string[] => ["bench", load, `--addr=${site.host(1)}:${site.ports.cql}`, "--consistency=QUORUM", "--quiet", ...more];

before(async () => {
  site = await Site.open();
  for (const n of [1, 2, 3]) {
    site.start(n, { ...settings, HELENUS_USER_DEFINED_FUNCTIONS_ENABLED: "true", HELENUS_MATERIALIZED_VIEWS_ENABLED: "true" });
    await site.ready(n);
  }
  await site.cqlsh(`CONSISTENCY ALL; CREATE KEYSPACE bench ${replication}; CREATE KEYSPACE shop ${replication};
    CREATE TYPE shop.size (width int, unit text);
    CREATE TABLE shop.items (kind text, id bigint, name text, price decimal, tags set<text>, PRIMARY KEY (kind, id));
    CREATE INDEX by_name ON shop.items (name);
    CREATE MATERIALIZED VIEW shop.by_id AS SELECT * FROM shop.items WHERE kind IS NOT NULL AND id IS NOT NULL PRIMARY KEY (id, kind);
    CREATE FUNCTION shop.plus (a int, b int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return a + b;';
    CREATE AGGREGATE shop.total (int) SFUNC plus STYPE int INITCOND 0;
    ${Array.from({ length: 250 }, (_, i) => `INSERT INTO shop.items (kind, id, name, price, tags) VALUES ('tools', ${2n ** 62n + BigInt(i)}, 'n${i}', ${i}.50, {'a', 'b'});`).join("\n")}`);
  await site.nodetool(1, "flush shop");
  site.background(bench("mixed", "--rate=200", "--rows=10000", "--value=2000", "--fill", "--duration=9m"));
  page = await site.visit();
});
afterEach(() => assert.deepEqual(site.errors.splice(0), []));
after(() => site.close());

const box = (n: number): Locator => page.locator(".node", { hasText: site.host(n) });
const figure = (n: number, name: string): Promise<string> => box(n).locator("dl > div", { hasText: name }).locator("dd").innerText();
const colourOf = async (of: Locator): Promise<string> => /colour\d/.exec((await of.getAttribute("class"))!)![0];

/** sameRing waits until the page shows the nodes as nodetool status does, in the given states. */
function sameRing(states: string): Promise<void> {
  return eventually(async () => {
    const status = await site.nodetool(1, "status shop");
    const told = [...status.matchAll(/^([UD][NJ]) +(\S+) +(\?|\S+ \S+) +(\d+) +(\S+) +(\S+) +(\S+)/gm)].map((m) => m.slice(1));
    const shown = await page.locator(".node").evaluateAll((nodes) => nodes.map((node) => {
      const [title = "", state = "", owns, load, tokens, id] = [...node.querySelectorAll("h4, .state, dl > :nth-child(-n + 3) dd, code")].map((e) => e.textContent);
      const letters = state.split(", ").map((word) => word[0]).join("").toUpperCase();
      return [letters, title.split(" ")[0]!, load, tokens, owns, id, node.closest(".rack")!.querySelector("h3")!.textContent.replace("Rack ", "")];
    }));
    assert.equal(told.map((node) => node[0]).join(" "), states);
    assert.deepEqual(shown.sort((a, b) => a[1]!.localeCompare(b[1]!)), told);
  });
}

test("the schema has the CQL, the rows and the sizes that cqlsh and nodetool tell", async () => {
  await show(page, "Schema");
  const list = page.getByRole("listbox");
  for (const id of ["ONLY KEYSPACE shop", "TYPE shop.size", "INDEX shop.by_name", "MATERIALIZED VIEW shop.by_id", "FUNCTION shop.plus", "AGGREGATE shop.total", "TABLE shop.items"]) {
    await list.selectOption(id.replace("ONLY ", ""));
    const described = (await site.cqlsh(`DESCRIBE ${id};`)).trim();
    await eventually(async () => assert.equal(await card(page, /^CQL of/).locator("pre").textContent(), described));
  }
  const rows = await site.select("SELECT * FROM shop.items LIMIT 20");
  assert.equal(rows.length, 20);
  await eventually(async () => assert.deepEqual(await cells(card(page, "First rows")), rows));
  const stats = await site.nodetool(1, "tablestats -H shop.items");
  const stat = (name: string): string | undefined => new RegExp(`Table: items\\n[^]*?${name}: (.*)`).exec(stats)?.[1];
  await eventually(async () => assert.deepEqual((await cells(card(page, "Size on this node")))[0]?.slice(0, 3), ["items", stat("Space used \\(live\\)"), stat("SSTable count")]));
  await site.nodetool(1, "flush shop items");
  await card(page, "Compression").getByRole("button", { name: "Estimate" }).click();
  await eventually(async () => assert.deepEqual((await cells(card(page, "Compression"))).map((row) => row[0]), ["As it is now", "LZ4Compressor (in use)", "ZstdCompressor", "ColumnCompressor"]));
});

test("a result comes in pages, and is saved whole", async () => {
  await show(page, "Query");
  await run(page, "USE shop; -- a comment; with a semicolon\nSELECT * FROM items WHERE kind = 'tools';");
  const rows = await site.select("SELECT * FROM shop.items");
  assert.deepEqual(await cells(card(page, "Result")), rows.slice(0, 100));
  await page.getByRole("button", { name: "Next" }).click();
  await page.getByText("Rows 101 to 200").waitFor();
  assert.deepEqual(await cells(card(page, "Result")), rows.slice(100, 200));
  const csv = rows.map(([kind, id, name, price, tags]) => `"${kind}",${id},"${name}",${price},"${tags}"\r\n`);
  assert.equal(await saved(page, "Save CSV"), `\ufeff"kind","id","name","price","tags"\r\n${csv.join("")}`);
  const json = (await site.cqlsh("PAGING OFF; SELECT JSON * FROM shop.items;")).match(/\{.*\}/g);
  assert.equal(await saved(page, "Save JSON"), `[\n${json?.join(",\n")}\n]\n`);
});

test("an error is marked at its place, and ends the run", async () => {
  await run(page, "USE shop;\nSELECT * FROM items\n  WHER id = 1; DROP TABLE items;");
  assert.match(await page.getByRole("alert").innerText(), /^Line 3, column 3: no viable alternative at input 'WHER'/);
  assert.equal(await marked(page, "wrong"), "WHER");
  await run(page, "SELECT id, colour FROM items");
  assert.match(await page.getByRole("alert").innerText(), /^Line 1, column 12: Undefined column name colour/);
  assert.equal(await marked(page, "wrong"), "colour");
});

test("EXPLAIN and a trace tell what cqlsh tells", async () => {
  await page.getByLabel("Consistency").selectOption("QUORUM");
  await run(page, "SELECT * FROM shop.items WHERE name = 'n7'", "Explain");
  assert.deepEqual(await cells(card(page, "Result")), await site.select("EXPLAIN SELECT * FROM shop.items WHERE name = 'n7'"));
  await page.getByLabel("Consistency").selectOption("ALL");
  await page.getByLabel("Trace").check();
  await run(page, "SELECT * FROM shop.items WHERE kind IN ('a', 'b', 'tools') LIMIT 1");
  await page.locator(".timeline").waitFor();
  assert.deepEqual((await page.locator(".lane b").allTextContents()).sort(), [1, 2, 3].map((n) => site.host(n)));
  const events = await site.select(await card(page, "Trace").locator("footer code").innerText());
  const steps = events.map(([, source, , activity]) => `${source} ${activity}`);
  assert.deepEqual(await page.locator(".step > :first-child").allTextContents(), [...steps.slice(0, 8), ...steps.slice(-4)]);
  await page.getByRole("button", { name: `Show ${steps.length - 12} more steps` }).click();
  assert.deepEqual(await page.locator(".step > :first-child").allTextContents(), steps);
  for (const n of [1, 2, 3]) assert.equal(await colourOf(page.locator(".lane", { hasText: site.host(n) })), `colour${n - 1}`);
  await page.getByRole("checkbox", { name: "Trace" }).uncheck();
});

test("the keyboard alone reaches each view, completes, runs and recalls", async () => {
  const page = await site.visit();
  const keys = async (...names: string[]): Promise<void> => {
    for (const name of names) await page.keyboard.press(name);
  };
  await page.locator(".ring").waitFor();
  await keys("Tab", "Tab", "Enter");
  await page.getByRole("listbox").waitFor();
  await keys("Tab", "Tab", "Tab", "Tab");
  await page.keyboard.type("shop.");
  await page.getByRole("option", { name: "shop.items" }).waitFor();
  await keys("Tab", "ArrowDown");
  await card(page, "CQL of materialized view by_id").waitFor();
  await keys("Shift+Tab", "Shift+Tab", "Shift+Tab", "Shift+Tab", "Enter");
  await page.locator("textarea:focus").waitFor();
  for (const [typed, offered] of [["sel", "SELECT"], ["* fr", "FROM"], ["sho", "shop."], ["it", "items"], ["where ki", "kind"]]) {
    await page.keyboard.type(typed!);
    await page.locator(".pce-ac-row[aria-selected]", { hasText: offered }).waitFor();
    await keys("Tab");
  }
  await page.keyboard.type(" = 'tools' LIMIT 2");
  const text = "SELECT * FROM shop.items where kind = 'tools' LIMIT 2";
  assert.equal(await page.getByLabel("Statements").inputValue(), text);
  assert.deepEqual(await page.locator(".editor .token.keyword").allTextContents(), ["SELECT", "FROM", "where", "LIMIT"]);
  await keys("Control+Enter");
  await page.getByText("2 rows").waitFor();
  await keys("Control+a", "Delete", ...Array<string>(9).fill("Tab"), "Enter", "Tab", "Enter");
  assert.equal(await page.getByLabel("Statements").inputValue(), text);
  await keys("Shift+Tab", "Shift+Tab", "Enter");
  await card(page, "Memory").waitFor();
  await page.close();
});

test("the load shows its requests, its slow queries and its partitions", async () => {
  await show(page, "Load");
  const figures = async (title: string): Promise<number[]> => (await card(page, title).locator("dd").allTextContents()).map((t) => parseFloat(t.replace(",", "")));
  // The page must show the rates between the last two answers that it got, however busy the machine is.
  const answers: NodeVitals[][] = [];
  const record = (r: Response): void => void (r.url().endsWith("/vitals") && r.json().then((a: { nodes: NodeVitals[] }) => answers.push(a.nodes), () => {}));
  page.on("response", record);
  const sameWrites = (nodes: number[]): Promise<void> => eventually(async () => {
    const [last, now] = [answers.at(-2)!, answers.at(-1)!];
    const rates = nodes.map((n) => [last[n - 1]!.vitals!, now[n - 1]!.vitals!] as const).map(([a, b]) => ((b.writes.count - a.writes.count) * 1000) / (b.at - a.at));
    const [, shown = 0] = await figures("Requests a second");
    assert.ok(rates.every((r) => r > 0) && Math.abs(shown - rates.reduce((a, b) => a + b)) <= 0.5, `${shown} writes of ${rates.join()}`);
  });
  const second = site.background(bench("write", "--rate=20", "--duration=5m", `--addr=${site.host(2)}:${site.ports.cql}`));
  await sameWrites([1, 2]);
  await card(page, "Requests a second").getByText("all nodes").waitFor();
  for (const title of ["Read latency", "Write latency", "Memory"]) await eventually(async () => assert.ok((await figures(title)).slice(0, 2).every((n) => n > 0), title));
  await card(page, "Costliest in the cluster").getByText(/ in [\d,]+ calls/).first().waitFor();
  assert.equal(await card(page, "Memory").locator(".limit").innerText(), "Limit\n1,024 MiB");
  await page.getByLabel("Load of").selectOption(`node ${site.host(2)}`);
  await sameWrites([2]);
  await card(page, "Requests a second").getByText(site.host(2)).waitFor();
  await page.getByRole("heading", { name: `Only on node ${site.host(1)}` }).waitFor();
  await page.getByLabel("Load of").selectOption("the whole cluster");
  second.kill();
  page.off("response", record);
  const stats = await site.nodetool(1, "tablestats -H shop.items");
  const largest = /Table: items\n[^]*?partition maximum bytes: (\d+)/.exec(stats)?.[1];
  await card(page, "Large partitions").getByText("shop.items").waitFor();
  assert.deepEqual((await cells(card(page, "Large partitions"))).find((row) => row[0] === "shop.items"), ["shop.items", `${Number((Number(largest) / 1024).toFixed(2))} KiB`]);
  const sample = page.getByRole("button", { name: "Sample for" });
  await eventually(async () => {
    await sample.click();
    await site.cqlsh("SELECT * FROM shop.items WHERE kind = 'tools' LIMIT 1;".repeat(50));
    await sample.waitFor();
    assert.deepEqual((await cells(card(page, "Hot partitions")))[0]?.slice(0, 2), ["shop.items", "tools"]);
  });
  // On a busy machine the load's own reads are slow too, and may crowd the scan out.
  await site.cqlsh("CONSISTENCY ALL; SELECT count(*) FROM bench.data;");
  await card(page, "Slow queries").getByText(/^SELECT .* FROM bench\.data/).first().waitFor();
});

test("each nodetool line that a view names runs", async () => {
  for (const [view, title] of Object.entries({ Cluster: "Moves", Schema: "Size on this node", Load: "Memory" })) {
    await show(page, view);
    const lines = page.locator("footer code", { hasText: /^nodetool / });
    await card(page, title).waitFor();
    assert.notEqual(await lines.count(), 0);
    for (const line of new Set(await lines.allTextContents())) await (line.endsWith("checkup") ? site.checkup() : site.nodetool(1, line.replace("nodetool ", "")));
  }
});

test("the cluster shows the vitals of each node, and the findings of nodetool checkup", async () => {
  await show(page, "Cluster");
  await eventually(async () => {
    for (const n of [1, 2, 3]) {
      const shown = await Promise.all(["Version", "Uptime", "Clock", "Free disk"].map((name) => figure(n, name)));
      assert.match(shown.join(), /^\d+\.\d+\.\d+,\d+ (s|min),in step,[\d.]+ [MGT]iB$/);
    }
  });
  const list = card(page, "Checklist for production");
  await list.locator("summary", { hasText: "system_auth" }).click();
  const told = await site.checkup();
  const shown = [await list.locator("summary", { hasText: "no login" }).locator("span").innerText(), await list.locator("[open] code").innerText()];
  assert.ok(shown.every((text) => told.includes(text)) && shown[1]!.startsWith("ALTER KEYSPACE system_auth"), shown.join());
});

test("the cluster shows the age of the last backup", async () => {
  await site.backUp();
  await eventually(async () => assert.match(await figure(2, "Last backup"), /^\d+ (s|min) ago$/));
});

test("the ownership is that of a keyspace when the keyspaces differ", async () => {
  await site.cqlsh("CREATE KEYSPACE alone WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};");
  await eventually(async () => {
    assert.equal(await page.getByLabel("Ownership of").inputValue(), "alone");
    assert.deepEqual(await Promise.all([1, 2, 3].map((n) => figure(n, "Owns"))), (await site.nodetool(1, "status alone")).match(/[\d.]+%/g));
  });
  await page.getByLabel("Ownership of").selectOption("alone");
  await site.cqlsh("DROP KEYSPACE alone;");
  await eventually(async () => assert.deepEqual([await page.getByLabel("Ownership of").inputValue(), await figure(1, "Owns")], ["bench", "100.0%"]));
});

test("the cluster follows a node that joins while another is killed", async () => {
  await show(page, "Cluster");
  await page.getByLabel("Ownership of").selectOption("shop");
  await sameRing("UN UN UN");
  const throttle = (mebibits: number, nodes: number[]): Promise<unknown> =>
    Promise.all(nodes.flatMap((n) => [site.nodetool(n, `setstreamthroughput ${mebibits}`), site.nodetool(n, `setstreamthroughput -e ${mebibits}`)]));
  await throttle(1, [1, 2, 3]);
  site.start(4, settings);
  await sameRing("UN UN UN UJ");
  await card(page, "Moves").getByRole("progressbar", { name: `to ${site.host(4)}` }).first().waitFor();
  await card(page, "Changes of the ring").getByRole("progressbar", { name: "Bootstrap of 1 node" }).waitFor();
  assert.match(await site.nodetool(1, "netstats"), /Bootstrap/);

  await site.kill(3);
  await sameRing("UN UN DN UJ");
  await eventually(async () => {
    const wait = await card(page, "Waits").locator("p").innerText();
    assert.ok(wait.includes(site.host(3)) && (await site.nodetool(1, "status")).includes(wait), wait);
  });
  assert.match(await card(page, "Waits").locator("p code").innerText(), /^nodetool removenode [\da-f-]{36}$/);
  assert.equal(await page.locator(".ring path.down title").textContent(), site.host(3));
  assert.equal(await page.locator(".node.down h4").textContent(), site.host(3));
  await card(page, "Checklist for production").getByText(`Node ${site.host(3)} is down.`).waitFor();
  await eventually(async () => assert.match(`${await figure(1, "Hints held")} ${await figure(3, "Uptime")}`, /^[\d.]+ \w+ –$/));

  await show(page, "Query");
  await run(page, "SELECT * FROM shop.items");
  assert.match(await page.getByRole("alert").innerText(), /Cannot achieve consistency level ALL/);
  await show(page, "Load");
  await page.getByText(`No figures of ${site.host(3)}: down`).waitFor();
  await eventually(async () => {
    await assert.rejects(site.cqlsh("CONSISTENCY ALL; SELECT * FROM shop.items WHERE kind = 'tools';"));
    assert.ok(Number(await card(page, "Errors a second").locator("dd").nth(1).innerText()) > 0);
  });

  await show(page, "Cluster");
  await page.getByLabel("Ownership of").selectOption("shop");
  await throttle(0, [1, 2]);
  site.start(3, settings);
  await site.ready(4);
  await sameRing("UN UN UN UN");
  assert.equal(await card(page, "Waits").count(), 0);
  const arcs = await page.locator(".ring path").evaluateAll((paths) => paths.map((p) => p.getAttribute("d")!.split("A").length - 1));
  assert.deepEqual(arcs, [16, 16, 16, 16]);
});

test("a change feed shows its state", async () => {
  await site.cqlsh("CREATE CHANGEFEED stock FOR shop.items;");
  await card(page, "Change feeds").getByText(/stock is running on 127\./).waitFor();
  await site.cqlsh("ALTER CHANGEFEED stock PAUSE;");
  await card(page, "Change feeds").getByText(/stock is paused/).waitFor();
  await site.cqlsh("DROP CHANGEFEED stock;");
  await card(page, "Change feeds").waitFor({ state: "detached" });
});

test("a repair shows its progress", async () => {
  // A repair may end between two looks of the page, so they follow each other until one is seen.
  let seen = false;
  const bar = card(page, "Repairs").getByRole("progressbar", { name: "of 1 table" }).waitFor().finally(() => (seen = true));
  while (!seen) await site.nodetool(1, "repair --full bench");
  await bar;
  await page.getByText("This node leads no repair now.").waitFor();
});

test("a node keeps its colour when an earlier one leaves, also after a reload", async () => {
  const colours = (): Promise<string[]> => Promise.all([1, 3, 4].map((n) => colourOf(box(n))));
  const before = await colours();
  assert.equal(new Set(before).size, 3);
  await site.nodetool(2, "decommission");
  await box(2).waitFor({ state: "detached" });
  assert.deepEqual(await colours(), before);
  await page.reload();
  assert.deepEqual(await colours(), before);
});
