// An outage as the operator on call sees it, who is no superuser. make console-incidents runs this file.
// NODES sets the size of the ring, and SCREENSHOTS may name a folder for pictures.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Page } from "playwright-core";
import { card, eventually, show, Site } from "./site";

let site: Site;
let page: Page;
const size = Number(process.env.NODES ?? 3);
const lookUps = "SELECT nick FROM shop.users WHERE id = 1;\n".repeat(100);

async function pictures(name: string): Promise<void> {
  for (const colorScheme of process.env.SCREENSHOTS ? (["dark", "light"] as const) : []) {
    await page.emulateMedia({ colorScheme });
    await sleep(5500); // the plots take their colours when they are drawn again
    await page.screenshot({ path: join(process.env.SCREENSHOTS!, `${name}-${size}-${colorScheme}.png`), fullPage: true });
  }
}

before(async () => {
  site = await Site.open();
  for (let n = 1; n <= size; n++) {
    site.start(n, {
      HELENUS_AUTHENTICATOR: "PasswordAuthenticator", HELENUS_AUTHORIZER: "CassandraAuthorizer", HELENUS_NUM_TOKENS: "2", HELENUS_USER_DEFINED_FUNCTIONS_ENABLED: "true",
    });
    await site.ready(n);
  }
  site.login = ["-u", "cassandra", "-p", "cassandra"];
  await site.cqlsh(`CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2};
    CREATE TABLE shop.users (id int PRIMARY KEY, nick text);
    CREATE ROLE oncall WITH LOGIN = true AND PASSWORD = 'oncall';
    ${lookUps}
    ALTER TABLE shop.users DROP nick;`);
  await assert.rejects(site.cqlsh(lookUps));
  page = await site.visit({ viewport: { width: 1440, height: 900 }, timezoneId: "Asia/Kolkata" }, "#statements");
  await page.getByLabel("Role").fill("oncall");
  await page.getByLabel("Password").fill("oncall");
  await page.keyboard.press("Enter");
});
afterEach(() => assert.deepEqual(site.errors.splice(0), []));
after(() => site.close());

test("the page says what is hidden, and plots the errors with their time zone", async () => {
  await page.getByText("The statements of other roles are hidden").waitFor();
  await show(page, "Load");
  await page.getByText("in this time are hidden from you").waitFor();
  await card(page, "Errors a second").getByRole("button", { name: "Invalid" }).waitFor();
  await card(page, "Connections").getByText(`Highest: ${site.host(1)}`).waitFor();
  await card(page, "Disk space").getByText("GMT+5:30").waitFor();
});

test("a granted role finds the change and the statement that it has broken", async () => {
  await site.cqlsh("GRANT SELECT, MODIFY ON system_views.statements TO oncall;");
  await page.reload();
  await page.getByText("the column nick was dropped").waitFor();
  await page.getByText("ALTER TABLE on shop.users by cassandra").waitFor();
  await pictures("load");
  await page.getByRole("link", { name: "SELECT nick FROM shop.users" }).click();
  await card(page, "Plan").getByText("Undefined column name nick").waitFor();
  assert.match(await card(page, "Statement").innerText(), /Calls\s+200\s+Errors\s+100/);
  assert.match(await card(page, "Last error").innerText(), /Invalid at .*The message is hidden/s);
  await card(page, "Calls a second").waitFor();
  await pictures("statement");
});

test("a running statement is listed without its values, and can be cancelled", async () => {
  await site.cqlsh(`CREATE FUNCTION shop.spin (n int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'int x = n; for (int i = 0; i < 300000; i++) x += i; return x;';
    BEGIN UNLOGGED BATCH ${Array.from({ length: 300 }, (_, i) => `INSERT INTO shop.users (id) VALUES (${i});`).join(" ")} APPLY BATCH;`);
  const slow = assert.rejects(site.cqlsh(`SELECT ${Array(40).fill("max(shop.spin(id))").join(", ")} FROM shop.users LIMIT 4711;`), /cancel/i);
  await page.getByRole("link", { name: "Back to the list" }).click();
  await eventually(async () => assert.match(await card(page, "Running now").innerText(), /FROM shop.users LIMIT \?/));
  await pictures("running");
  await page.getByRole("button", { name: "Cancel" }).click();
  await slow;
});
