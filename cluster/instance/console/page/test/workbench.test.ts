// The views Query and Schema as a workbench, on one node. The tests share a page, and run in order.
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { card, cells, eventually, marked, run, show, Site, tier3 } from "./site";

let site: Site;
let page: Page;
let editor: Locator;

const settings = { HELENUS_CQL_DIALECT: "6.0", HELENUS_WRITE_REQUEST_TIMEOUT: "20s", HELENUS_READ_REQUEST_TIMEOUT: "20s", HELENUS_RANGE_REQUEST_TIMEOUT: "20s" };
const long = "0123456789".repeat(10);

before(async () => {
  site = await Site.open();
  site.start(1, settings);
  await site.ready(1);
  await site.cqlsh(`CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
    CREATE TABLE ks.log (z int, a int, at int, owner text static, "Body" text, PRIMARY KEY ((z, a), at)) WITH CLUSTERING ORDER BY (at DESC);
    INSERT INTO ks.log (z, a, at, owner, "Body") VALUES (1, 2, 3, 'ann', '${long}');
    CREATE TABLE ks.t (k int PRIMARY KEY, v text);
    CREATE TABLE ks.wide (k int, c int, v text, PRIMARY KEY (k, c));
    ${Array.from({ length: 12 }, (_, c) => `INSERT INTO ks.wide (k, c, v) VALUES (0, ${c}, '${"x".repeat(250_000)}');`).join("\n")}`);
  page = await site.visit();
  editor = page.getByLabel("Statements");
  await show(page, "Query");
});
afterEach(() => assert.deepEqual(site.errors.splice(0), []));
after(() => site.close());

/** sentAt presses Ctrl+Enter with the cursor at the ^ of a text, and returns the statement that the page sends. */
async function sentAt(text: string): Promise<string> {
  await editor.fill(text.replace("^", ""));
  await editor.evaluate((e: HTMLTextAreaElement, at) => e.setSelectionRange(at, at), text.indexOf("^"));
  const [request] = await Promise.all([page.waitForRequest((r) => r.url().endsWith("/query") && !r.postData()!.includes("_schema.")), page.keyboard.press("Control+Enter")]);
  await request.response();
  await card(page, "Result").or(page.getByRole("alert")).waitFor();
  await page.getByRole("button", { name: "Stop" }).waitFor({ state: "detached" });
  return (request.postDataJSON() as { text: string }).text;
}

test("Ctrl+Enter runs the statement at the cursor", async () => {
  const [a, b] = ["SELECT k FROM ks.t", "SELECT v\nFROM ks.t"];
  const batch = "BEGIN BATCH INSERT INTO ks.t (k) VALUES (1); INSERT INTO ks.t (k, v) VALUES (2, ';'); APPLY BATCH";
  const transaction = "begin /* ; */ transaction\n  UPDATE ks.t SET apply = 1 WHERE k = 1;\n  UPDATE ks.t SET commit = 1 WHERE k = 2;\nCOMMIT TRANSACTION";
  for (const [text, sent] of [
    [`^${a}; TRUNCATE ks.log;`, a], [`${a};^ ${b};`, a], [`${a};\n^\n${b};`, a], [`${a};\n^  ${b};`, b], [`${a}; ${b}; -- both^`, b],
    [`${a};\n${batch.replace("(2", "^(2")};\n${b}`, batch], [`${a};\n${transaction.replace("commit =", "^commit =")};\n${b}`, transaction], [`${transaction};\n${b}^`, b],
    [`${transaction.replace("COMMIT", "APPLY")};\n${b}^`, b],
  ]) {
    assert.equal(await sentAt(text!), sent, text);
  }
  await eventually(async () => assert.equal(await marked(page, "current"), b));
  assert.equal((await site.select("SELECT * FROM ks.t")).length, 2);
  await editor.fill(`TRUNCATE ks.t; ${a}; SELECT count(*) FROM ks.t`);
  await page.keyboard.press("Alt+Enter");
  await page.getByText("1 row, 3 statements").waitFor();
  assert.deepEqual(await cells(card(page, "Result")), [["0"]]);
});

test("a transaction runs as one statement", async () => {
  await run(page, `CREATE TABLE ks.accounts (k int PRIMARY KEY, money int) WITH transactional_mode = 'full';
    INSERT INTO ks.accounts (k, money) VALUES (1, 10);
    BEGIN TRANSACTION
      LET payer = (SELECT * FROM ks.accounts WHERE k = 1);
      IF payer.money >= 3 THEN
        UPDATE ks.accounts SET money = 7 WHERE k = 1;
        UPDATE ks.accounts SET money = 3 WHERE k = 2;
      END IF
    COMMIT TRANSACTION;
    SELECT k, money FROM ks.accounts WHERE k IN (1, 2);`);
  assert.deepEqual(await page.getByRole("alert").allTextContents(), []);
  assert.match(await card(page, "Result").getByRole("status").innerText(), /^2 rows, 4 statements/);
  assert.deepEqual(await cells(card(page, "Result")), [["1", "7"], ["2", "3"]]);
});

test("CONSISTENCY and TRACING work, so the footer of a result runs", async () => {
  await run(page, "consistency two\nSELECT * FROM ks.t");
  assert.match(await page.getByRole("alert").innerText(), /^Line 2, column 1: Cannot achieve consistency level TWO/);
  await run(page, "CONSISTENCY MOST");
  assert.match(await page.getByRole("alert").innerText(), /CONSISTENCY takes one of ONE, /);
  const line = "CONSISTENCY QUORUM; TRACING ON; SELECT * FROM ks.t;";
  await run(page, line);
  assert.equal(await card(page, "Result").locator("footer code").innerText(), line);
  await page.locator(".timeline").waitFor();
  assert.equal(await page.getByLabel("Consistency").inputValue(), "QUORUM");
  await run(page, "TRACING OFF; CONSISTENCY");
  assert.equal(await page.locator(".note").innerText(), "The consistency level is QUORUM.");
  assert.equal(await page.getByRole("checkbox", { name: "Trace" }).isChecked(), false);
});

test("DESCRIBE is shown whole", async () => {
  const words = (text: string): string => text.trim().replace(/\s+/g, " ");
  await site.cqlsh(`CREATE KEYSPACE many WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
    ${Array.from({ length: 70 }, (_, i) => `CREATE TYPE many.t${i} (x int);`).join("")}`);
  await run(page, "DESCRIBE FULL SCHEMA");
  const described = await site.cqlsh("DESCRIBE FULL SCHEMA;");
  assert.ok(described.match(/CREATE /g)!.length > 100, "more rows than a page has");
  assert.equal(words((await card(page, "Result").locator("pre").textContent())!), words(described));
});

test("wide rows come in smaller pages", async () => {
  await run(page, "SELECT c, v FROM ks.wide");
  await page.getByText("Rows 1 to 8").waitFor();
  await page.getByRole("button", { name: "Next" }).click();
  await page.getByText("Rows 9 to 12").waitFor();
  assert.deepEqual((await cells(card(page, "Result"))).map(([c]) => c), ["8", "9", "10", "11"]);
});

test("the schema beside the editor inserts names, and follows a change", async () => {
  const tree = page.getByRole("complementary", { name: "Tables and columns" });
  await tree.getByText("log", { exact: true }).click();
  await editor.fill("SELECT ");
  await tree.getByRole("button", { name: "Body" }).click();
  await page.keyboard.insertText(" FROM ");
  await tree.getByRole("button", { name: "ks.log" }).click();
  assert.equal(await editor.inputValue(), `SELECT "Body" FROM ks.log`);
  await run(page, "ALTER TABLE ks.log ADD later int; CREATE TABLE ks.fresh (k int PRIMARY KEY)");
  await tree.getByRole("button", { name: "later" }).waitFor();
  await tree.getByText("fresh").waitFor();
});

test("the text survives a reload, but a password does not", async () => {
  await editor.fill("SELECT 1;\nCREATE ROLE r WITH PASSWORD =\n  'sesame';\n-- not run yet\nSELECT -- the password is sesame");
  await page.reload();
  await eventually(async () => assert.equal(await editor.inputValue(), "SELECT 1;\n-- not run yet\nSELECT"));
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([sessionStorage, localStorage])), /sesame/);
});

test("a table begins with its definition, marks its keys and cuts long values", async () => {
  await show(page, "Schema");
  await page.getByRole("listbox").selectOption("TABLE ks.log");
  await eventually(async () => assert.deepEqual(await cells(card(page, "Columns of log")), [
    ["z", "int", "partition key"], ["a", "int", "partition key"], ["at", "int", "clustering key, descending"], ["owner", "text", "static"], ["Body", "text", ""], ["later", "int", ""],
  ]));
  assert.deepEqual(await page.locator(".schema h2").allTextContents(), ["Columns of log", "CQL of table log", "First rows", "Size on this node", "Compression"]);
  const rows = card(page, "First rows");
  await rows.getByText(`${long.slice(0, 40)}…`).waitFor();
  assert.deepEqual(await rows.locator("th mark").allTextContents(), ["partition key", "partition key", "clustering key, descending", "static"]);
  await rows.getByRole("button", { name: "All 100 characters" }).click();
  assert.equal(await page.getByRole("dialog").locator("pre").textContent(), long);
  await page.keyboard.press("Escape");
});

test("one click opens a table in Query, and Run then runs nothing else", async () => {
  await show(page, "Query");
  await run(page, "UPDATE ks.t SET v = 'first' WHERE k = 9");
  await site.cqlsh("UPDATE ks.t SET v = 'second' WHERE k = 9;");
  await editor.fill(`${await editor.inputValue()}; TRUNCATE ks.log`);
  await show(page, "Schema");
  await card(page, "Columns of log").getByRole("button", { name: "Open in Query" }).click();
  await card(page, "Result").getByText(long).waitFor();
  assert.equal(await editor.inputValue(), "SELECT * FROM ks.log;");
  await Promise.all([page.waitForResponse((r) => r.url().endsWith("/query") && r.request().postData()!.includes("FROM ks.log")), page.keyboard.press("Alt+Enter")]);
  assert.deepEqual(await site.select("SELECT k, v FROM ks.t"), [["9", "second"]]);
  assert.equal(await page.locator(".history button", { hasText: "k = 9; TRUNCATE ks.log" }).count(), 1);
});

test("Next shows the next page from its first row, and is offered only if a row follows", async () => {
  await site.cqlsh(`CREATE TABLE ks.paged (k int, c int, PRIMARY KEY (k, c));
    BEGIN UNLOGGED BATCH ${Array.from({ length: 201 }, (_, c) => `INSERT INTO ks.paged (k, c) VALUES (0, ${c + 1});`).join("")} APPLY BATCH;`);
  const [next, rows] = [page.getByRole("button", { name: "Next" }), card(page, "Rows")];
  await run(page, "SELECT c FROM ks.paged WHERE k = 0 AND c <= 100");
  await page.getByText("100 rows").waitFor();
  assert.equal(await next.count(), 0);
  for (const last of [200, 201]) {
    await run(page, `SELECT c FROM ks.paged WHERE k = 0 AND c <= ${last}`);
    for (let first = 1; first <= last; first += 100) {
      const end = Math.min(first + 99, last);
      await page.getByText(`Rows ${first} to ${end}`).waitFor();
      assert.equal(await rows.evaluate((e) => e.scrollTop), 0);
      assert.deepEqual((await cells(rows)).flat(), Array.from({ length: end - first + 1 }, (_, i) => `${first + i}`));
      await page.getByRole("button", { name: "Stop" }).waitFor({ state: "detached" });
      assert.equal(await next.getAttribute("aria-disabled"), `${end === last}`);
      await rows.evaluate((e) => (e.scrollTop = e.scrollHeight));
      if (end < last) await next.click();
    }
  }
});

test("a text in double quotes gets a hint, and a name does not", async () => {
  for (const [text, hinted] of [
    [`SELECT * FROM ks.t WHERE v = "tools"`, true], [`UPDATE ks.t SET v = "tools" WHERE k = 1`, true], [`INSERT INTO ks.t (k, v) VALUES (1, "tools")`, true],
    [`SELECT z, "Body" FORM ks.log`, false], [`SELECT "Body" FROM ks.log WHER z = 1`, false],
  ] as const) {
    await run(page, text);
    assert.equal((await page.getByRole("alert").innerText()).includes("single quotes"), hinted, text);
  }
});

test("a fresh table gets an estimate of its size on disk, and a virtual table offers none", async () => {
  await show(page, "Schema");
  await page.getByRole("listbox").selectOption("TABLE ks.paged");
  await card(page, "Columns of paged").waitFor();
  await page.getByRole("button", { name: "Estimate" }).click();
  await card(page, "Compression").getByText("LZ4Compressor (in use)").waitFor();
  const [now] = await cells(card(page, "Compression"));
  await eventually(async () => assert.deepEqual(now!.slice(0, 3), ["As it is now", (await cells(card(page, "Size on this node")))[0]![1], "100 %"]));
  await page.getByLabel("System keyspaces").check();
  await page.getByRole("listbox").selectOption("TABLE system_views.caches");
  await card(page, "Columns of caches").waitFor();
  assert.equal(await card(page, "Compression").count(), 0);
  assert.equal((await page.request.post(`${site.url(1)}console/compression`, { data: { keyspace: "system_views", table: "caches" } })).status(), 400);
});

tier3("the views keep their choices over a reload", async () => {
  await page.getByRole("listbox").selectOption("TABLE ks.paged");
  await show(page, "Statements");
  await page.getByLabel("Totals since the nodes started").check();
  await page.getByLabel("Search").fill("paged");
  await page.getByRole("button", { name: "Calls" }).click();
  await show(page, "Query");
  await page.getByLabel("Consistency").selectOption("ALL");
  await page.reload();
  assert.equal(await page.getByLabel("Consistency").inputValue(), "ALL");
  await show(page, "Statements");
  assert.deepEqual([await page.getByLabel("Search").inputValue(), await page.locator("[aria-sort]").innerText()], ["paged", "Calls"]);
  await show(page, "Schema");
  await card(page, "Columns of paged").waitFor();
  await show(page, "Query");
  await run(page, "DROP TABLE ks.paged");
  await show(page, "Schema");
  await page.getByText("TABLE ks.paged no longer exists.").waitFor();
});

tier3("no partition is hot while each is written once", async () => {
  await show(page, "Load");
  const sample = page.getByRole("button", { name: "Sample for" });
  await eventually(async () => {
    await sample.click();
    await site.cqlsh(`BEGIN UNLOGGED BATCH ${Array.from({ length: 600 }, (_, k) => `INSERT INTO ks.t (k) VALUES (${k + 10});`).join("")} APPLY BATCH;`);
    await sample.waitFor();
    assert.match(await card(page, "Hot partitions").innerText(), /No partition stands out among those written/);
  });
});

tier3("a killed node is shown as unknown, and a statement finds its keyspace after the restart", async () => {
  await show(page, "Query");
  await run(page, "USE ks");
  await show(page, "Cluster");
  await page.getByRole("img", { name: "1 of 1 nodes up" }).waitFor();
  await site.kill(1);
  await page.getByRole("img", { name: "? of 1 nodes up" }).waitFor();
  assert.equal(await page.locator(".node .state").innerText(), "unknown");
  assert.match(await page.getByRole("alert").first().innerText(), /^The node does not answer. What is shown is old, from [\d:]+\.$/);
  site.start(1, settings);
  await site.ready(1);
  await page.getByRole("img", { name: "1 of 1 nodes up" }).waitFor();
  await show(page, "Query");
  await run(page, "SELECT owner FROM log");
  assert.deepEqual(await cells(card(page, "Result")), [["ann"]]);
  assert.deepEqual(site.errors.splice(0).filter((e) => !e.includes("net::ERR_")), []);
});
