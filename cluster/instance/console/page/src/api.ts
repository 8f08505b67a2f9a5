// The calls to the node. The page has no cookies, so no other site can act with its login.

/** Refusal is an error that the node has answered with. Its kinds are those of console.go. */
export class Refusal extends Error {
  constructor(readonly kind: string, message: string) {
    super(message);
  }
}

export interface Session { key: string; role: string; superuser: boolean }

/** The token and the session last as long as the browser's tab. */
export const access = {
  token: sessionStorage.getItem("token") ?? "",
  session: JSON.parse(sessionStorage.getItem("session") ?? "null") as Session | null,
  /** Whether the node has logins. */
  logins: false,
  changed: (): void => {},
};

export function setToken(token: string): void {
  sessionStorage.setItem("token", (access.token = token));
}

function setSession(session: Session | null): void {
  sessionStorage.setItem("session", JSON.stringify((access.session = session)));
  access.changed();
}

/** keptKey names something that the tab keeps for a role, until it logs out. */
export const keptKey = (name: string, role = access.session?.role ?? ""): string => `${name} ${role}`;

export function kept<T>(key: string, otherwise: T): T {
  return (JSON.parse(sessionStorage.getItem(key) ?? "null") as T | null) ?? otherwise;
}

export const noAnswer = "The node does not answer.";

export async function call<T>(name: string, args: object = {}, signal?: AbortSignal): Promise<T> {
  const headers = new Headers({ "Content-Type": "application/json", "Console-Session": access.session?.key ?? "" });
  if (access.token) headers.set("Authorization", `Bearer ${access.token}`);
  const response = await fetch(`console/${name}`, { method: "POST", headers, body: JSON.stringify(args), signal }).catch(() => {
    throw new Error(signal?.aborted ? "Stopped. The statement may still have had its effect." : noAnswer);
  });
  const answer = (await response.json()) as { error?: string; kind: string };
  if (answer.error !== undefined) throw new Refusal(response.status === 401 ? "token" : answer.kind, answer.error);
  return answer as T;
}

/** logIn begins a session, in the keyspace that the role has used last. */
export async function logIn(role: string, password: string): Promise<void> {
  setSession({ ...(await call<Session>("login", { role, password, keyspace: kept(keptKey("keyspace", role), "") })), role });
}

export async function logOut(): Promise<void> {
  const ended = call("logout");
  sessionStorage.clear();
  location.replace("#cluster");
  await ended.finally(() => location.reload());
}

let opening: Promise<void> | undefined;

function openSession(): Promise<void> {
  return logIn("", "").catch((e) => {
    if (e instanceof Refusal && e.kind === "login") location.reload(); // the node has restarted with logins
    throw e;
  });
}

/** inSession is call for what needs a session. Without logins, it begins one whenever there is none. */
export async function inSession<T>(name: string, args: object = {}, signal?: AbortSignal): Promise<T> {
  const session = access.session;
  try {
    if (session || access.logins) return await call<T>(name, args, signal);
  } catch (e) {
    if (!(e instanceof Refusal && e.kind === "login")) throw e;
    if (access.session === session) setSession(null);
    if (access.logins) throw e;
  }
  if (!access.session) await (opening ??= openSession().finally(() => (opening = undefined)));
  return call<T>(name, args, signal);
}

/** asViewer is call for what needs a session only on a node with logins. */
export function asViewer<T>(name: string, args: object = {}): Promise<T> {
  return (access.logins ? inSession : call)<T>(name, args);
}

/** A cell is null, a text, or another value as people read it and as JSON. */
export type Cell = null | string | [text: string, json: string];

export interface Column { name: string; type: string }

export interface Page { columns: Column[]; rows: Cell[][]; next?: string; warnings?: string[]; trace?: string; keyspace: string; page_rows: number }

export interface Statement { text: string; rows: number; consistency?: string; page?: string; trace?: boolean }

export const maxPageRows = 5000;

export function textOf(cell: Cell | undefined): string {
  return typeof cell === "string" ? cell : (cell?.[0] ?? "");
}

export function query(statement: Statement, signal?: AbortSignal): Promise<Page> {
  return inSession<Page>("query", statement, signal);
}

/** queryWhole returns all rows of a statement as one page. */
export async function queryWhole(statement: Omit<Statement, "rows">, signal?: AbortSignal): Promise<Page> {
  const whole = await query({ ...statement, rows: maxPageRows }, signal);
  while (whole.next) {
    const { rows, next } = await query({ ...statement, rows: whole.page_rows, page: whole.next, trace: false }, signal);
    whole.rows.push(...rows);
    whole.next = next;
  }
  return whole;
}

/** lookUp returns all rows of a statement as texts. */
export async function lookUp(text: string): Promise<string[][]> {
  return (await queryWhole({ text })).rows.map((row) => row.map(textOf));
}

/** CompressionEstimate says what each compressor would make of a table's data on this node, in bytes. The other files keep their size. */
export interface CompressionEstimate { stored: number; other: number; class: string; compressors: { class: string; bytes: number; decode_micros: number }[] }

/** Size is what a table takes on this node, in bytes. */
export interface Size { keyspace: string; table: string; disk: number; sstables: number; memtable: number; largest: number }
