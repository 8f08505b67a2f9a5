import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { errorName, number, short } from "./format";
import { type Asked, type Column, errorGroups, type Point } from "./past";
import { Plot, type Scene } from "./plot";

/** A Merge makes one value of a metric from the points of several nodes. */
interface Merge { of: string; value: (points: Point[], metric: string) => number | null }

const total: Merge = { of: "all nodes", value: (points, metric) => points.reduce((sum, p) => sum + (p[metric] ?? 0), 0) };
const slowest: Merge = { of: "slowest node", value: (points, metric) => Math.max(...points.map((p) => p[metric]!)) / 1000 || null };
const busiest: Merge = { of: "busiest node", value: (points, metric) => Math.max(...points.map((p) => p[metric]!)) / 1000 };

/** fullest takes the node on which one metric has the largest share of another. */
function fullest(used: string, size: string, unit: number): Merge {
  const share = (p: Point): number => (p[size] ? p[used]! / p[size] : -1);
  const value: Merge["value"] = (points, metric) => {
    const p = points.reduce((a, b) => (share(b) > share(a) ? b : a));
    return p[size] ? p[metric]! / unit : null;
  };
  return { of: "fullest node", value };
}

/** errorMetrics returns the three usual kinds of errors, and each other code that has occurred. */
function errorMetrics(columns: Column[]): Record<string, string> {
  const occurred = new Set(columns.flatMap((c) => Object.values(c.points).flatMap((p) => Object.keys(p).filter((m) => m.startsWith("errors_") && p[m]))));
  const others = [...occurred].map((m) => m.replace("errors_", "")).filter((code) => !Object.values(errorGroups).flat().includes(code)).sort();
  return { Timeouts: "timeouts", Unavailable: "unavailables", Failures: "failures", ...Object.fromEntries(others.map((code) => [errorName(code), `errors_${code}`])) };
}

interface Props {
  scene: Scene;
  /** recorded comes from the history. watched comes from the vitals, and replaces the history from its first column on. */
  recorded: Column[];
  watched: Column[];
  /** whole is true if all the nodes that answer have a history. */
  whole: boolean;
  /** one names the node if the columns hold only a chosen one. */
  one?: string;
  /** If nodes is set, each of them gets a line. */
  nodes?: Asked[];
}

export function Plots({ scene, recorded, watched, whole, one, nodes }: Props): VNode {
  const [choices, setChoices] = useState<Record<string, string | undefined>>({});
  const both = [...recorded.filter((c) => c.at < (watched[0]?.at ?? Infinity)), ...watched];
  // The latencies of the vitals cover minutes, so they would blur a spike.
  const latencies = whole ? recorded : both;
  // The line of a node adds up the usual figures, until a click in the legend chooses another one.
  const plot = (title: string, columns: Column[], merge: Merge, show: (n: number) => string, metrics: Record<string, string>, usual = Object.keys(metrics)): VNode => {
    const choice = choices[title];
    const chosen = choice && metrics[choice] ? [choice] : usual;
    const line = (names: string[], address?: string): (number | null)[] => columns.map((c) => {
      const points = address ? [c.points[address] ?? []].flat() : Object.values(c.points);
      return points.length ? names.map((name) => merge.value(points, metrics[name]!)).reduce((a, b) => (a ?? 0) + (b ?? 0)) : null;
    });
    const byNode = nodes && {
      chosen, lines: Object.fromEntries(nodes.map((n) => [n.address, line(chosen, n.address)])),
      choose: (name: string) => setChoices({ ...choices, [title]: name === choice ? undefined : name }),
    };
    return (
      <Plot title={title} of={one ?? merge.of} scene={scene} times={columns.map((c) => c.at)} show={show} limit="Limit" byNode={byNode}
        lines={Object.fromEntries(Object.keys(metrics).map((name) => [name, line([name])]))} />
    );
  };
  const ms = (n: number): string => `${number(n)} ms`;
  const rows = { Read: "rows_read", Tombstones: "tombstones", Returned: "rows_returned", "Disk reads": "disk_reads" };
  const memory = { Heap: "heap", Memtables: "memtables", Requests: "request_memory", Limit: "memory_limit" };
  const compactions = { Running: "compactions_running", Pending: "compactions_pending", "Ended a second": "compactions_ended" };
  const disk = { Used: "disk_used_mib", Free: "disk_free_mib", Limit: "disk_size_mib" };
  return (
    <div class="plots">
      {plot("Requests a second", both, total, number, { Reads: "reads", Writes: "writes" })}
      {plot("Errors a second", both, total, number, errorMetrics(both))}
      {plot("Read latency", latencies, slowest, ms, { Median: "read_p50", "99th percentile": "read_p99" }, ["99th percentile"])}
      {plot("Write latency", latencies, slowest, ms, { Median: "write_p50", "99th percentile": "write_p99" }, ["99th percentile"])}
      {plot("Rows a second", recorded, total, short, rows, ["Read", "Tombstones"])}
      {plot("Processor", recorded, busiest, number, { "Cores in use": "processor_ms" })}
      {plot("Memory", both, fullest("heap", "memory_limit", 2 ** 20), (n) => `${number(n)} MiB`, memory, ["Heap"])}
      {plot("Disk space", recorded, fullest("disk_used_mib", "disk_size_mib", 1024), (n) => `${number(n)} GiB`, disk, ["Used"])}
      {plot("Compactions", both, total, number, compactions, ["Running", "Pending"])}
      {plot("Connections", recorded, total, number, { Clients: "connections" })}
      {plot("Hints a second", recorded, total, number, { Stored: "hints_stored", Delivered: "hints_sent" })}
    </div>
  );
}
