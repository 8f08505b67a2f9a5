// What must not happen: users' text becomes markup, a role sees too much, or another site sends a statement.
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import type { Page } from "playwright-core";
import { card, cells, eventually, freePort, run, saved, show, Site, tier3 } from "./site";

let site: Site;

const markup = `<img src=x onerror="alert(1)">'"</td>&amp;`;
const million = "<b>é😀".repeat(166_667).slice(0, 1_000_000);
const formulas = ["=1+1", "+1", "-1", "@SUM(A1)", "\t=1", " =1"];
const values = [markup, ...formulas, "a,b\nc", million];

const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;
const quoted = (text: string): string => `"${text.replaceAll('"', '""')}"`;

before(async () => {
  site = await Site.open();
  site.start(1, {
    HELENUS_AUTHENTICATOR: "PasswordAuthenticator", HELENUS_AUTHORIZER: "CassandraAuthorizer", HELENUS_DYNAMIC_DATA_MASKING_ENABLED: "true",
    HELENUS_CLUSTER_NAME: "<img src=x>",
  });
  await site.ready(1);
  site.login = ["-u", "cassandra", "-p", "cassandra"];
  await site.cqlsh(`CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
    CREATE TYPE ks.${quoted(markup)} (x int);
    CREATE TABLE ks.odd (k int, c int, ${quoted(`=${markup}`)} text, PRIMARY KEY (k, c)) WITH comment = ${literal(markup)};
    CREATE TABLE ks.people (name text PRIMARY KEY, card text MASKED WITH mask_inner(0, 2));
    INSERT INTO ks.people (name, card) VALUES ('ann', '123456');
    CREATE ROLE clerk WITH LOGIN = true AND PASSWORD = 'clerk';
    GRANT SELECT ON ks.people TO clerk;`);
});
afterEach(() => assert.deepEqual(site.errors.splice(0), []));
after(() => site.close());

async function logIn(page: Page, role: string, password = role): Promise<void> {
  await show(page, "Query");
  await page.getByLabel("Role").fill(role);
  await page.getByLabel("Password").fill(password);
  await page.keyboard.press("Enter");
}

test("markup, quotes, formulas and a million characters stay text", async () => {
  const page = await site.visit({ viewport: { width: 400, height: 800 } });
  const staysText = async (): Promise<void> => {
    assert.equal(await page.locator("img").count(), 1, "the page has one picture of its own");
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 400);
  };
  await logIn(page, "cassandra");
  const inserts = values.map((v, c) => `INSERT INTO ks.odd (k, c, ${quoted(`=${markup}`)}) VALUES (-1, ${c}, ${literal(v)});`);
  await site.cqlsh(inserts.pop()!);
  await run(page, inserts.join("\n"));
  await staysText();
  await run(page, "SELECT * FROM ks.odd");
  assert.equal(await card(page, "Result").locator("th span").last().textContent(), `=${markup}`);
  assert.deepEqual((await cells(card(page, "Result"))).slice(0, -1).map((row) => row[2]), values.slice(0, -1));
  await page.getByRole("button", { name: "All 1,000,000 characters" }).click();
  assert.ok((await page.getByRole("dialog").locator("pre").textContent()) === million);
  await staysText();
  await page.keyboard.press("Escape");

  const lines = values.map((v, c) => `-1,${c},${quoted(formulas.includes(v) ? `'${v}` : v)}\r\n`);
  assert.ok((await saved(page, "Save CSV")) === `\ufeff"k","c",${quoted(`'=${markup}`)}\r\n${lines.join("")}`);
  assert.deepEqual((JSON.parse(await saved(page, "Save JSON")) as Record<string, string>[]).map((row) => Object.values(row)[2]), values);

  await run(page, `SELECT ${quoted(markup)} FROM ks.odd`);
  assert.ok((await page.getByRole("alert").innerText()).includes("<img src=x"));
  await page.getByLabel("Statements").fill("DROP TYPE ks.");
  await page.keyboard.press("Control+Space");
  await page.getByRole("option", { name: quoted(markup) }).waitFor();
  await staysText();
  await page.keyboard.press("Escape");
  await page.locator(".tree summary", { hasText: /^odd$/ }).click();
  await page.locator(".tree").getByRole("button", { name: `=${markup}` }).waitFor();
  await staysText();
  await run(page, "DESCRIBE TABLE ks.odd");
  await card(page, "Result").getByText(literal(markup)).waitFor();
  await staysText();

  await show(page, "Schema");
  await page.getByRole("button", { name: "All 1,000,000 characters" }).waitFor();
  await card(page, "CQL of table odd").getByText(literal(markup)).waitFor();
  await staysText();
  await page.getByRole("listbox").selectOption({ label: `${markup} (type)` });
  await card(page, `CQL of type ${markup}`).locator("pre", { hasText: `CREATE TYPE ks.${quoted(markup)}` }).waitFor();
  await staysText();
  await page.close();
});

test("a role sees what it may, and no more", async () => {
  const page = await site.visit();
  await logIn(page, "clerk", "wrong");
  await page.getByText("password are incorrect").waitFor();
  await logIn(page, "clerk");
  await run(page, "SELECT * FROM ks.people");
  assert.deepEqual(await cells(card(page, "Result")), [["ann", "****56"]]);
  await run(page, "SELECT * FROM ks.odd");
  assert.match(await page.getByRole("alert").innerText(), /User clerk has no SELECT permission on <table ks.odd>/);
  await show(page, "Schema");
  await card(page, "First rows").getByText("User clerk has no SELECT permission").waitFor();
  await page.getByRole("listbox").selectOption("TABLE ks.people");
  await eventually(async () => assert.deepEqual(await cells(card(page, "First rows")), [["ann", "****56"]]));
  await show(page, "Load");
  await page.getByText("they need a superuser's login").waitFor();
  await show(page, "Cluster");
  await card(page, "Checklist for production").getByText("need a superuser's login").waitFor();

  await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Log out clerk" }).click()]);
  await logIn(page, "cassandra");
  await page.getByLabel("Statements").waitFor();
  assert.equal(await page.getByText("History").count(), 0);
  assert.equal(await page.getByLabel("Statements").inputValue(), "");
  await run(page, "SELECT * FROM ks.people");
  assert.deepEqual(await cells(card(page, "Result")), [["ann", "123456"]]);
  await show(page, "Cluster");
  await card(page, "Checklist for production").getByText("The role cassandra still has the password").waitFor();
  await page.close();
});

tier3("after a login has ended, the page asks for it again and goes on where it was", async () => {
  const page = await site.visit();
  await logIn(page, "clerk");
  await run(page, "USE ks");
  // The node ends an idle session in the same way.
  const { key } = await page.evaluate(() => JSON.parse(sessionStorage.getItem("session")!) as { key: string });
  await page.request.post(`${site.url(1)}console/logout`, { data: {}, headers: { "Console-Session": key } });
  await page.getByLabel("Statements").fill("SELECT name FROM people");
  await page.keyboard.press("Control+Enter");
  await logIn(page, "clerk");
  await page.getByText("Keyspace ks").waitFor();
  await eventually(async () => assert.equal(await page.getByLabel("Statements").inputValue(), "SELECT name FROM people"));
  await page.getByRole("button", { name: "Run", exact: true }).click();
  await card(page, "Result").getByText("ann").waitFor();
  await page.close();
});

test("another site can neither send a statement nor frame the page", async () => {
  const call = async (name: string, body: object, key = ""): Promise<Record<string, unknown>> => {
    const headers = { "Content-Type": "application/json", "Console-Session": key };
    return (await fetch(`${site.url(1)}console/${name}`, { method: "POST", headers, body: JSON.stringify(body) })).json() as Promise<Record<string, unknown>>;
  };
  const key = String((await call("login", { role: "cassandra", password: "cassandra" })).key);
  const statement = { text: "TRUNCATE ks.people", rows: 1 };
  const port = await freePort();
  const other = createServer((_, w) => w.setHeader("Content-Type", "text/html").end(`<iframe src="${site.url(1)}"></iframe>`)).listen(port, site.host(1)).unref();
  await once(other, "listening");
  const page = await site.browser.newPage();
  await page.goto(`http://${site.host(1)}:${port}/`);
  assert.equal(await page.frames()[1]?.locator("script[src*=console]").count(), 0);
  // Even a site that knows the key of a session gets nowhere.
  const outcome = await page.evaluate(([url, key, body]) => {
    const headers = { "Content-Type": "application/json", "Console-Session": key };
    return fetch(url, { method: "POST", headers, body }).then(() => "answered", () => "refused");
  }, [`${site.url(1)}console/query`, key, JSON.stringify(statement)] as const);
  assert.equal(outcome, "refused");
  await page.setContent(`<form method=post enctype=text/plain action="${site.url(1)}console/login"><button>Send</button></form>`);
  const [response] = await Promise.all([page.waitForResponse("**/console/login"), page.getByRole("button").click()]);
  assert.equal(response.status(), 403);
  assert.equal((await site.select("SELECT * FROM ks.people")).length, 1);
  await call("query", statement, key);
  assert.equal((await site.select("SELECT * FROM ks.people")).length, 0, "the same call works without an origin");
  await page.goto(`${site.url(1)}#schema`);
  await card(page, "Data center datacenter1").waitFor();
  await page.close();
});

test("the page runs no inline script", async () => {
  const page = await site.visit();
  await page.evaluate(() => document.head.append(Object.assign(document.createElement("script"), { text: "document.body.id = 'ran'" })));
  assert.equal(await page.locator("#ran").count(), 0);
  await eventually(() => assert.match(site.errors.join(), /Content Security Policy/));
  site.errors.length = 0;
  await page.close();
});

test("a wrong clock is shown as nodetool status tells it", async () => {
  await site.kill(1);
  const tomorrow = (Date.now() + 86_400_000) * 1000;
  writeFileSync(join(site.dir, "1", "node.clock"), JSON.stringify({ own: tomorrow, count: tomorrow }));
  site.start(1, { HELENUS_CLUSTER_NAME: "<img src=x>" });
  await site.ready(1);
  const page = await site.visit();
  const warning = await card(page, "Clocks").locator("p").innerText();
  assert.ok(warning.includes("24.0 hours behind") && (await site.nodetool(1, "status")).includes(warning), warning);
  await site.nodetool(1, (await card(page, "Clocks").locator("p code").innerText()).replace("nodetool ", ""));
  await card(page, "Clocks").waitFor({ state: "detached" });
  await page.close();
});

test("a port with a token asks for it", async () => {
  const [file, token] = [join(site.dir, "token"), "0123456789abcdef0123"];
  writeFileSync(file, token, { mode: 0o600 });
  await site.kill(1);
  site.start(1, { HELENUS_ADMIN_TOKEN_FILE: file, HELENUS_CLUSTER_NAME: "<img src=x>" });
  await site.ready(1);
  const page = await site.visit();
  await page.getByLabel("Token").fill(token);
  await page.keyboard.press("Enter");
  await card(page, "Data center datacenter1").waitFor();
  assert.match(site.errors.shift() ?? "", /401/);
  await page.close();
});
