// Real nodes and a real browser. HELENUS_BIN names the program, and CHROMIUM the browser if it is not chromium on the PATH.
import assert from "node:assert/strict";
import { type ChildProcess, execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from "playwright-core";

const program = process.env.HELENUS_BIN ?? assert.fail("HELENUS_BIN is not set: run make console-test");
const patience = 60_000;
/** No process outlives so many milliseconds. */
const lifetime = 10 * 60_000;

/** tier3 declares a test that costs too much for CI. The campaign console-incidents runs it. */
export function tier3(name: string, body: () => Promise<void>): void {
  if (process.env.TEST_TIER === "3") void test(name, body);
}

/** eventually repeats check until it passes, or until patience ends. */
export async function eventually(check: () => unknown): Promise<void> {
  for (const began = Date.now(); ; await sleep(200)) {
    try {
      await check();
      return;
    } catch (e) {
      if (Date.now() - began > patience) throw e;
    }
  }
}

/** Each process of the tests takes its ports from a block of its own. */
let nextPort = 10_000 + (process.pid % 200) * 100;

/**
 * freePort returns a port that this process has not had before. The port lies below the range from which the system gives ports to
 * outgoing connections, because such a connection could take the port before the node starts.
 */
export async function freePort(): Promise<number> {
  const port = nextPort++;
  const server = createServer().listen(port, "127.0.28.1");
  try {
    await once(server, "listening");
  } catch (e) {
    if ((e as NodeJS.ErrnoException).code === "EADDRINUSE") return freePort();
    throw e;
  }
  await once(server.close(), "close");
  return port;
}

/** Site is a cluster of processes. Its nodes count from 1, and share their ports. */
export class Site {
  readonly dir = mkdtempSync(join(tmpdir(), "helenus-console-"));
  /** errors holds what the pages have logged or thrown, and their requests to other hosts. */
  readonly errors: string[] = [];
  login: string[] = [];
  private readonly nodes = new Map<number, ChildProcess>();
  private readonly processes: ChildProcess[] = [];

  private constructor(readonly browser: Browser, readonly ports: Record<"cql" | "peers" | "admin", number>) {}

  static async open(): Promise<Site> {
    const executablePath = process.env.CHROMIUM ?? execFileSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).trim();
    const ports = { cql: await freePort(), peers: await freePort(), admin: await freePort() };
    return new Site(await chromium.launch({ executablePath }), ports);
  }

  async close(): Promise<void> {
    await this.browser.close();
    await Promise.all(this.processes.map(kill));
    rmSync(this.dir, { recursive: true });
  }

  host(n: number): string {
    return `127.0.28.${n}`;
  }

  url(n: number): string {
    return `http://${this.host(n)}:${this.ports.admin}/`;
  }

  /** background runs the program until the site closes. */
  background(args: string[], env: Record<string, string> = {}): ChildProcess {
    // A node with faults takes orders on its standard input, and answers on a fourth file.
    const orders = env.MACHINE_FAULTS ? "pipe" : "ignore";
    const child = spawn(program, args, { env: { ...process.env, ...env }, stdio: [orders, "ignore", "pipe", orders], timeout: lifetime, killSignal: "SIGKILL" });
    let log = "";
    child.stderr!.on("data", (text) => (log = `${log}${text}`.slice(-4000)));
    child.on("exit", (code) => code && console.error(`helenus ${args.join(" ")}: exit ${code}\n${log}`));
    this.processes.push(child);
    return child;
  }

  /** start starts a node. ready waits until it serves clients. */
  start(n: number, env: Record<string, string> = {}, ...flags: string[]): void {
    const host = this.host(n);
    rmSync(join(this.dir, `ready${n}`), { force: true });
    this.nodes.set(n, this.background([
      "start", `--data-dir=${join(this.dir, `${n}`)}`, `--ready-file=${join(this.dir, `ready${n}`)}`, `--seeds=${this.host(1)}:${this.ports.peers}`, `--rack=r${n % 3}`,
      `--listen-address=${host}`, `--internode-address=${host}`, `--admin-address=${host}`, "--memory-limit=1GB",
      `--port=${this.ports.cql}`, `--internode-port=${this.ports.peers}`, `--admin-port=${this.ports.admin}`, ...flags,
    ], env));
  }

  ready(n: number): Promise<void> {
    return eventually(() => assert.ok(existsSync(join(this.dir, `ready${n}`)), `node ${n} is not ready`));
  }

  kill(n: number): Promise<void> {
    return kill(this.nodes.get(n)!);
  }

  /** stop ends a node in an orderly way. */
  async stop(n: number): Promise<void> {
    this.nodes.get(n)!.kill();
    await once(this.nodes.get(n)!, "exit");
  }

  /** order gives an Order of internal/testutil/faults to a node that was started with MACHINE_FAULTS. */
  order(n: number, order: object): void {
    this.nodes.get(n)!.stdin!.write(`${JSON.stringify(order)}\n`);
  }

  nodetool(n: number, command: string): Promise<string> {
    return output(["nodetool", "-h", this.host(n), "-p", `${this.ports.admin}`, ...command.split(" ")]);
  }

  /** checkup returns what nodetool checkup prints. The nodes of a test are unsafe, so its exit code must say that. */
  checkup(): Promise<string> {
    return this.nodetool(1, "checkup").then(assert.fail, (e: { code: number; stdout: string }) => (assert.equal(e.code, 3), e.stdout));
  }

  backUp(): Promise<string> {
    return output(["backup", join(this.dir, "backups"), `--host=${this.host(1)}:${this.ports.admin}`]);
  }

  migrate(...args: string[]): Promise<string> {
    return output(["migrate", ...args, `--host=${this.host(1)}:${this.ports.admin}`]);
  }

  cqlsh(script: string): Promise<string> {
    const file = join(this.dir, "script.cql");
    writeFileSync(file, script);
    return output(["cqlsh", this.host(1), `${this.ports.cql}`, ...this.login, "--request-timeout=60", "-f", file]);
  }

  /** select returns the rows that cqlsh prints. Their values must have no bars. */
  async select(text: string): Promise<string[][]> {
    const lines = (await this.cqlsh(`PAGING OFF; CONSISTENCY QUORUM; ${text.replace(/;$/, "")};`)).split("\n");
    return lines.filter((l) => l.includes(" | ")).slice(1).map((l) => l.split("|").map((cell) => cell.trim()));
  }

  /** visit opens the console of node 1 in a browser profile of its own. */
  async visit(options: BrowserContextOptions = {}, hash = ""): Promise<Page> {
    const page = await this.browser.newPage(options);
    page.setDefaultTimeout(patience);
    page.on("console", (m) => ["error", "warning"].includes(m.type()) && this.errors.push(m.text()));
    page.on("pageerror", (e) => this.errors.push(e.message));
    page.on("request", (r) => r.url().startsWith(this.url(1)) || this.errors.push(`a request to ${r.url()}`));
    await page.goto(this.url(1) + hash);
    return page;
  }
}

async function output(args: string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { timeout: lifetime, maxBuffer: 64 << 20 })).stdout;
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.kill("SIGKILL")) await once(child, "exit");
}

export function card(page: Page, title: string | RegExp): Locator {
  return page.getByRole("region", { name: title, exact: true });
}

export function cells(within: Locator): Promise<string[][]> {
  return within.locator("tbody tr").evaluateAll((rows) => rows.map((row) => [...row.children].map((cell) => cell.textContent)));
}

export function show(page: Page, view: string): Promise<void> {
  return page.locator("header nav").getByRole("link", { name: view }).click();
}

/** marked returns the part of the editor's text that has a mark. */
export function marked(page: Page, as: string): Promise<string> {
  return page.evaluate((as) => [...(CSS.highlights.get(as) ?? [])].map((range) => (range as Range).toString()).join(), as);
}

/** run runs a text in the editor, and waits for its result or its error. */
export async function run(page: Page, text: string, button = "Run"): Promise<void> {
  await page.getByLabel("Statements").fill(text);
  await page.getByRole("button", { name: button, exact: true }).click();
  await page.getByRole("button", { name: "Stop" }).waitFor({ state: "detached" });
  await card(page, "Result").or(page.getByRole("alert")).or(page.locator(".note")).first().waitFor();
}

export async function saved(page: Page, button: string): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: button }).click()]);
  return Buffer.concat(await (await download.createReadStream()).toArray()).toString();
}
