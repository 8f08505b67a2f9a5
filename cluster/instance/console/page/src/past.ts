// The history of all nodes, as the plots and the list of events need it.
import type { Span } from "./place";
import type { Moment, Vitals } from "./vitals";

export interface Asked { address: string; host_id: string; silence?: string }

/** NodeEvent is the type Event of cluster/admin/history. */
interface NodeEvent { at: number; end?: number; lasts?: boolean; kind: string; text: string; subject?: string; cause?: string; role?: string; peer?: string }

/** NodePast and Past are the types of cluster/instance/insight. */
export interface NodePast extends Asked { covered?: number[]; metrics?: Record<string, number[]>; gaps?: Span[]; events?: NodeEvent[]; hidden?: number[] }
export interface Past { from: number; to: number; step: number; nodes: NodePast[] }

/** Point holds the metrics of one node, by their names in cluster/admin/history. A Column has a point for each node that has one at that time, by its address. */
export type Point = Record<string, number>;
export interface Column { at: number; points: Record<string, Point> }

/** Happening is an event, with all nodes that have told of it. */
export interface Happening extends NodeEvent { tone: "bad" | "good" | "faint"; nodes: string[] }

export interface Gap { span: Span; address: string }

/** lastTold holds the last answer with figures of each node, by its host id. */
const lastTold = new Map<string, { node: NodePast; from: number; step: number }>();

const steps = (past: Past): number => Math.ceil((past.to - past.from) / past.step);

/** withSilent gives each silent node the figures that it told this page before, because no other node has its history. */
export function withSilent(past: Past): Past {
  const nodes = past.nodes.map((node) => {
    if (node.covered?.some(Boolean)) lastTold.set(node.host_id, { node, from: past.from, step: past.step });
    const last = lastTold.get(node.host_id);
    if (!node.silence || !last) return node;
    const moved = (values: number[]): number[] =>
      Array.from({ length: steps(past) }, (_, i) => values[Math.floor((past.from + (i + 0.5) * past.step - last.from) / last.step)] ?? 0);
    const covered = moved(last.node.covered!);
    const metrics = Object.fromEntries(Object.entries(last.node.metrics!).map(([name, values]) => [name, moved(values)]));
    return covered.some(Boolean) ? { ...node, covered, metrics } : node;
  });
  return { ...past, nodes };
}

function pointOf(node: NodePast, step: number): Point {
  const p = Object.fromEntries(Object.entries(node.metrics!).map(([name, values]) => [name, values[step]!]));
  return p.disk_size_mib ? { ...p, disk_free_mib: p.disk_size_mib - p.disk_used_mib! } : p;
}

/** errorGroups names the codes that the metrics timeouts, unavailables and failures add up. Earlier versions know only these three sums. */
export const errorGroups = { timeouts: ["read_timeout", "write_timeout"], unavailables: ["unavailable"], failures: ["read_failure", "write_failure"] };

export function recorded(past: Past, nodes: NodePast[]): Column[] {
  return Array.from({ length: steps(past) }, (_, i) => ({
    at: Math.min(past.from + (i + 0.5) * past.step, past.to - 1),
    points: Object.fromEntries(nodes.filter((n) => n.covered?.[i]).map((n) => [n.address, pointOf(n, i)])),
  }));
}

/** recordedSince returns where the live plots begin. On a young cluster they leave out the time before its first record. */
export function recordedSince(past: Past): number {
  const firsts = past.nodes.map((n) => (n.gaps?.[0]?.[0] === past.from ? 0 : (n.covered?.findIndex((ms) => ms > 0) ?? (n.silence === "down" ? Infinity : 0))));
  return Math.max(past.from, Math.min(past.from + Math.min(...firsts) * past.step, past.to - 60_000));
}

function between(last: Vitals, now: Vitals): Point {
  const rate = (total: (v: Vitals) => number): number => ((total(now) - total(last)) * 1000) / (now.at - last.at);
  const errors = (codes: string[]): number => rate((v) => codes.reduce((sum, code) => sum + (v.errors?.[code] ?? 0), 0));
  const group = (name: keyof typeof errorGroups): number => (now.errors ? errors(errorGroups[name]) : rate((v) => v[name]));
  return {
    ...Object.fromEntries(Object.keys(now.errors ?? {}).map((code) => [`errors_${code}`, errors([code])])),
    reads: rate((v) => v.reads.count), writes: rate((v) => v.writes.count),
    timeouts: group("timeouts"), unavailables: group("unavailables"), failures: group("failures"),
    read_p50: 1000 * now.reads.p50, read_p99: 1000 * now.reads.p99, write_p50: 1000 * now.writes.p50, write_p99: 1000 * now.writes.p99,
    heap: now.heap, memtables: now.memtables, request_memory: now.request_memory, memory_limit: now.memory_limit,
    compactions_running: now.compactions.active_compactions?.length ?? 0, compactions_ended: rate((v) => v.compactions.compactions_completed),
    compactions_pending: Object.values(now.compactions.pending_tasks ?? {}).reduce((a, b) => a + b, 0),
  };
}

/** watched turns the vitals that the page has collected into columns. Each node has a rate of its own, so that one that comes or goes makes no jump. */
export function watched(moments: Moment[], only?: string): Column[] {
  return moments.slice(1).map((m, i) => ({
    at: m.nodes.find((n) => n.self)?.vitals?.at ?? m.at,
    points: Object.fromEntries(m.nodes.flatMap(({ address, host_id, vitals: now }) => {
      const last = moments[i]!.nodes.find((n) => n.host_id === host_id)?.vitals;
      return (!only || only === host_id) && now && last?.started === now.started && last.at < now.at ? [[address, between(last, now)]] : [];
    })),
  }));
}

const tones: Record<string, Happening["tone"]> = { crash: "bad", down: "bad", sick: "bad", start: "good", up: "good", well: "good" };

/** Nodes that tell the same within so many milliseconds mean the same event, except that each crash is a node's own. */
const sameTime = 10_000;

export function happenings(nodes: NodePast[]): Happening[] {
  const all: Happening[] = [];
  const latest = new Map<string, Happening>();
  for (const e of nodes.flatMap((n) => n.events?.map((e) => ({ ...e, address: n.address })) ?? []).sort((a, b) => a.at - b.at)) {
    const key = [e.text, e.subject, e.peer ?? e.cause, e.role, e.lasts].join("\n");
    const same = latest.get(key);
    if (same && e.kind !== "crash" && e.at - same.at < sameTime && !same.nodes.includes(e.address)) {
      same.nodes = [...same.nodes, e.address].sort();
      same.end &&= Math.max(same.end, e.end ?? 0);
    } else {
      all.push({ ...e, tone: tones[e.kind] ?? "faint", nodes: [e.address] });
      latest.set(key, all.at(-1)!);
    }
  }
  return all;
}

/** gapsOf returns the times in which nodes did not run. A node that is down now cannot tell, so the others say since when. */
export function gapsOf(past: Past, nodes: NodePast[], endsNow: boolean): Gap[] {
  return nodes.flatMap(({ address, silence, gaps = [] }) => {
    if (silence !== "down") return gaps.map((span) => ({ span, address }));
    const last = happenings(past.nodes).filter((e) => e.peer === address && (e.kind === "down" || e.kind === "up")).at(-1);
    return (last ? last.kind === "down" : endsNow) ? [{ span: [last?.at ?? past.from, Infinity] as Span, address }] : [];
  });
}
