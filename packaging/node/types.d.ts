/// <reference lib="esnext.disposable" />

export interface Options {
  /** The number of nodes, from 1 to 9. The default is 1. */
  nodes?: number;
  /** Settings of cassandra.yaml by name. A string is read as YAML. */
  settings?: Record<string, string | number | boolean | object>;
  /** The paths of one or more CQL files, which a new database runs in the given order. */
  cql?: string | readonly string[];
  /** The folder for the data. Without a folder, the data stay in memory. */
  directory?: string;
}

/** Where clients connect to a node. This stays the same when the node is killed and revived. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** The contact point for a driver, as host:port. */
  readonly address: string;
}

/** A running database. Its endpoint is the first node. */
export interface Database extends Endpoint, AsyncDisposable {
  /** The name of the nodes' data center. */
  readonly datacenter: string;
  readonly nodes: readonly Node[];
  /** Returns what the nodes have logged so far. This also works after the database has stopped. */
  log(): Promise<string>;
  /** Stops all nodes, and waits until their process has ended. Further calls do nothing. */
  stop(): Promise<void>;
}

/** One node of a database. */
export interface Node extends Endpoint {
  /** Ends the node as if its process were killed. */
  kill(): Promise<void>;
  /** Starts a killed node again with its data, and resolves when clients can connect. */
  revive(): Promise<void>;
  /** Blocks the traffic between the node and the other nodes. Clients still reach the node. */
  cutOff(): Promise<void>;
  /** Delays everything that clients and other nodes send to the node. */
  slow(milliseconds: number): Promise<void>;
  /** Delays everything that other nodes send to the node. */
  slowLink(milliseconds: number): Promise<void>;
  /** Delays each read, write and sync of the node's files. */
  slowDisk(milliseconds: number): Promise<void>;
  /** Undoes cutOff, slow, slowLink and slowDisk. */
  heal(): Promise<void>;
}

/** The argument that Vitest or node:test passes to a test. */
export type TestContext =
  | { onTestFinished(hook: () => Promise<void>): void; onTestFailed(hook: () => Promise<void>): void }
  | { after(hook: () => Promise<void>): void; readonly error?: unknown };

/** A database could not start, or could not carry out a request. */
export class HelenusError extends Error {}

/** Starts a database on free ports, and resolves when clients can connect. The database ends with this process at the latest. */
export function start(options?: Options): Promise<Database>;

/** Starts a database that stops when the test ends, and that prints its log if the test fails. */
export function startFor(test: TestContext, options?: Options): Promise<Database>;

/** Returns the path of the program: the value of HELENUS_BIN, or else the program in the package for this platform. */
export function program(): string;
