import type { VNode } from "preact";
import { number, short } from "./format";
import type { Column, Point } from "./past";
import { Plot, type Scene } from "./plot";

/** A Merge makes one value of a metric from the points of several nodes. */
interface Merge { of: string; value: (points: Point[], metric: string) => number | null }

const total: Merge = { of: "all nodes", value: (points, metric) => points.reduce((sum, p) => sum + (p[metric] ?? 0), 0) };
const slowest: Merge = { of: "slowest node", value: (points, metric) => Math.max(...points.map((p) => p[metric]!)) / 1000 || null };
const busiest: Merge = { of: "busiest node", value: (points, metric) => Math.max(...points.map((p) => p[metric]!)) / 1000 };
const fullest: Merge = {
  of: "fullest node",
  value: (points, metric) => points.reduce((a, b) => (b.heap! / b.memory_limit! > a.heap! / a.memory_limit! ? b : a))[metric]! / 2 ** 20,
};

interface Props {
  scene: Scene;
  /** recorded comes from the history. watched comes from the vitals, and replaces the history from its first column on. */
  recorded: Column[];
  watched: Column[];
  /** whole is true if all the nodes that answer have a history. */
  whole: boolean;
  /** one names the node if the columns hold only a chosen one. */
  one?: string;
}

export function Plots({ scene, recorded, watched, whole, one }: Props): VNode {
  const both = [...recorded.filter((c) => c.at < (watched[0]?.at ?? Infinity)), ...watched];
  // The latencies of the vitals cover minutes, so they would blur a spike.
  const latencies = whole ? recorded : both;
  const plot = (title: string, columns: Column[], merge: Merge, show: (n: number) => string, metrics: Record<string, string>): VNode => (
    <Plot title={title} of={one ?? merge.of} scene={scene} times={columns.map((c) => c.at)} show={show} limit="Limit"
      lines={Object.fromEntries(Object.entries(metrics).map(([name, metric]) => [name, columns.map((c) => (c.points.length ? merge.value(c.points, metric) : null))]))} />
  );
  const ms = (n: number): string => `${number(n)} ms`;
  return (
    <div class="plots">
      {plot("Requests a second", both, total, number, { Reads: "reads", Writes: "writes" })}
      {plot("Rows a second", recorded, total, short, { Read: "rows_read", Tombstones: "tombstones", Returned: "rows_returned", "Disk reads": "disk_reads" })}
      {plot("Read latency", latencies, slowest, ms, { Median: "read_p50", "99th percentile": "read_p99" })}
      {plot("Write latency", latencies, slowest, ms, { Median: "write_p50", "99th percentile": "write_p99" })}
      {plot("Errors a second", both, total, number, { Timeouts: "timeouts", Unavailable: "unavailables", Failures: "failures" })}
      {plot("Processor", recorded, busiest, number, { "Cores in use": "processor_ms" })}
      {plot("Memory", both, fullest, (n) => `${number(n)} MiB`, { Heap: "heap", Memtables: "memtables", Requests: "request_memory", Limit: "memory_limit" })}
      {plot("Compactions", both, total, number, { Running: "compactions_running", Pending: "compactions_pending", "Ended a second": "compactions_ended" })}
    </div>
  );
}
