// Five incidents on a ring, each of which the console must explain within three clicks after all nodes have restarted.
// make console-incidents runs this file. The program needs the build tag faults. SCREENSHOTS may name a folder for pictures.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { BrowserContextOptions, Locator, Page } from "playwright-core";
import { type Past, recorded, recordedSince } from "../src/past";
import { card, eventually, show, Site } from "./site";

let site: Site;
const nodes = [1, 2, 3];
const faulty = { MACHINE_FAULTS: "{}", HELENUS_COMMITLOG_SYNC_PERIOD: "1s" };
const html = "<img src=x onerror=alert(1)>";
const wide = { viewport: { width: 1440, height: 900 } };

const repeat = (n: number, line: (i: number) => string): string => Array.from({ length: n }, (_, i) => line(i)).join("\n");
const batches = (n: number, line: (i: number) => string): string => repeat(n / 100, (b) => `BEGIN UNLOGGED BATCH ${repeat(100, (i) => line(100 * b + i))} APPLY BATCH;`);

/** nextSample waits until the nodes have begun a new sample. */
const nextSample = (): Promise<void> => sleep(10_200 - (Date.now() % 10_000));

before(async () => {
  site = await Site.open();
  for (const n of nodes) {
    site.start(n, faulty);
    await site.ready(n);
  }
  const replication = "WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}";
  await site.cqlsh(`CONSISTENCY ALL; CREATE KEYSPACE shop ${replication}; CREATE KEYSPACE bench ${replication};
    CREATE TABLE shop.orders (id int PRIMARY KEY, customer text, total int);
    CREATE TABLE shop.jobs (queue text, id int, task text, PRIMARY KEY (queue, id));
    CREATE TABLE shop.products (id int PRIMARY KEY, price int);
    CREATE TYPE shop."${html}" (a int);
    CREATE TABLE shop.odd ("${html}" int PRIMARY KEY) WITH comment = '${html}';
    SELECT "${html}" FROM shop.odd;
    ${batches(20_000, (i) => `INSERT INTO shop.orders (id, customer, total) VALUES (${i}, 'c${i % 5000}', ${i});`)}
    ${batches(8000, (i) => `DELETE FROM shop.jobs WHERE queue = 'mail' AND id = ${i};`)}
    INSERT INTO shop.jobs (queue, id, task) VALUES ('mail', 8000, 'send');`);
  const load = site.background(["bench", "mixed", `--addr=${site.host(1)}:${site.ports.cql}`, "--consistency=QUORUM", "--quiet", "--rate=60", "--rows=1000", "--fill", "--duration=5m"]);
  for (const incident of [
    () => site.cqlsh(`CONSISTENCY QUORUM; ${repeat(100, (i) => `SELECT * FROM shop.orders WHERE customer = 'c${i}' ALLOW FILTERING;`)}`),
    () => site.cqlsh(`CONSISTENCY QUORUM; ${repeat(150, () => "SELECT * FROM shop.jobs WHERE queue = 'mail' LIMIT 1;")}`),
    () => site.cqlsh(`CONSISTENCY QUORUM; ${repeat(10_000, (i) => `SELECT price FROM shop.products WHERE id = ${i % 10 ? 7 : i};`)}`),
    async () => {
      site.order(2, { Stall: 8e9 });
      await assert.rejects(site.cqlsh(`CONSISTENCY ALL; ${repeat(2, (i) => `UPDATE shop.products SET price = 1 WHERE id = ${i};`)}`));
      await sleep(12_000);
    },
    () => site.kill(3),
  ]) {
    await nextSample();
    await nextSample();
    await incident();
  }
  const page = await site.visit(wide);
  await show(page, "Load");
  await card(page, "Requests a second").locator(".gap").waitFor();
  await page.close();
  await nextSample();
  await nextSample();
  load.kill();
  await Promise.all([site.stop(1), site.stop(2)]);
  for (const n of nodes) site.start(n);
  for (const n of nodes) await site.ready(n);
  await eventually(async () => assert.equal((await site.nodetool(1, "status")).match(/^UN/gm)?.length, 3));
});
afterEach(() => assert.deepEqual(site.errors.splice(0), []));
after(() => site.close());

const happened = (page: Page): Locator => page.getByRole("complementary", { name: "What happened" });

async function picture(page: Page, name: string): Promise<void> {
  if (!process.env.SCREENSHOTS) return;
  await page.mouse.move(0, 0);
  await sleep(1000);
  await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}.png`) });
}

/** clickSpike opens the console, and clicks twice: on Load, and on the highest point of a line. Without a metric, it clicks on the widest gap. */
async function clickSpike(options: BrowserContextOptions, title: string, metric?: string): Promise<Page> {
  const page = await site.visit(options);
  const [answer] = await Promise.all([page.waitForResponse("**/past"), show(page, "Load")]);
  const past = (await answer.json()) as Past;
  const heights = metric
    ? recorded(past, past.nodes).map((c) => ({ at: c.at, height: Math.max(0, ...Object.values(c.points).map((p) => p[metric]!)) }))
    : past.nodes.flatMap((n) => n.gaps ?? []).map(([from, to]) => ({ at: (from + to) / 2, height: to - from }));
  const { at } = heights.reduce((a, b) => (b.height > a.height ? b : a));
  const area = card(page, title).locator(".u-over");
  await card(page, title).locator(".marks b").first().waitFor();
  await area.click({ position: { x: ((await area.boundingBox())!.width * (at - recordedSince(past))) / (past.to - recordedSince(past)), y: 60 } });
  await happened(page).getByRole("button", { name: "Zoom in" }).waitFor();
  return page;
}

const incidents: [name: string, plot: string, metric: string | undefined, within: string, cause: RegExp][] = [
  ["scan", "Rows a second", "rows_read", "article", /customer = \? ALLOW FILTERING.*Filtering scan.*CREATE INDEX ON shop.orders \(customer\)/s],
  ["queue", "Rows a second", "tombstones", "article", /shop.jobs WHERE queue = \? LIMIT \?.*Many tombstones/s],
  ["hot", "Requests a second", "reads", "article", /shop.products WHERE id = \?.*Hot partition/s],
  ["disk", "Errors a second", "timeouts", ".events", /This node is sick: .*(disk|log).* on 127.0.28.2/],
  ["crash", "Requests a second", undefined, ".events", /Crashed.* on 127.0.28.3/],
];
const looks: Record<string, BrowserContextOptions> = { light: wide, dark: { ...wide, colorScheme: "dark" }, narrow: { viewport: { width: 400, height: 900 } } };

for (const [name, plot, metric, within, cause] of incidents) {
  for (const [look, options] of Object.entries(looks)) {
    test(`two clicks explain the incident ${name} (${look})`, async () => {
      const page = await clickSpike(options, plot, metric);
      await picture(page, `${name}-${look}`);
      await eventually(async () => assert.match(await happened(page).locator(within).first().innerText(), cause));
      assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
      await page.close();
    });
  }
}

test("a link shows the same selection, and its advice opens in the editor without running", async () => {
  const first = await clickSpike(wide, "Rows a second", "rows_read");
  const page = await site.visit(wide, new URL(first.url()).hash);
  assert.equal(await happened(page).locator("h2").first().innerText(), await happened(first).locator("h2").first().innerText());
  await first.close();
  await page.getByRole("button", { name: "Open in the editor" }).click();
  await eventually(async () => assert.match(await page.getByLabel("Statements").inputValue(), /CREATE INDEX ON shop.orders/));
  await sleep(1000);
  assert.doesNotMatch(await site.cqlsh("DESCRIBE TABLE shop.orders;"), /INDEX/);
  await page.close();
});

test("a drag selects a range, and orderly stops are no crashes", async () => {
  const page = await site.visit(wide, "#load?range=1h");
  const area = (await card(page, "Processor").locator(".u-over").boundingBox())!;
  await page.mouse.move(area.x + area.width / 2, area.y + 20);
  await page.mouse.down();
  await page.mouse.move(area.x + area.width + 10, area.y + 20, { steps: 4 });
  await page.mouse.up();
  await page.waitForURL(/selected=/);
  assert.match((await happened(page).getByText("Crashed").allInnerTexts()).join(), /^Crashed[^.]* on 127.0.28.3$/);
  await page.getByRole("button", { name: "14d" }).click();
  await happened(page).getByText("The last 14 days").waitFor();
  await happened(page).getByText("Filtering scan").waitFor();
  await picture(page, "fortnight");
  await page.close();
});

for (const [look, options] of Object.entries(looks)) {
  test(`HTML in names stays text (${look})`, async () => {
    const page = await site.visit(options, "#load?range=1h");
    await page.getByText(`The type shop.${html} was created`).waitFor();
    await picture(page, `load-${look}`);
    assert.equal(await page.locator("main img").count(), 0);
    await show(page, "Statements");
    await page.getByText(`SELECT "${html}" FROM shop.odd`).waitFor();
    await picture(page, `statements-${look}`);
    await page.getByRole("button", { name: "Tombstones" }).click();
    assert.match(await page.locator(".costs tbody tr").first().innerText(), /shop.jobs/);
    assert.equal(await page.locator("main img").count(), 0);
    await show(page, "Schema");
    await page.getByRole("listbox").selectOption("TABLE shop.odd");
    await page.getByText(`comment = '${html}'`).waitFor();
    assert.equal(await page.locator("main img").count(), 0);
    await page.close();
  });
}
