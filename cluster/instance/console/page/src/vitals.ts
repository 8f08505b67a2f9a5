// The present figures of all nodes. The page collects them while it is open, because they are finer than the history that the nodes keep.
import { useRef } from "preact/hooks";
import { call } from "./api";
import { keepColours } from "./colours";
import { type Answer, pollTime, useAnswer } from "./parts";

interface Requests { count: number; p50: number; p99: number }

/** Vitals and NodeVitals are the types of cluster/operations and cluster/admin. */
export interface Vitals {
  version: string;
  at: number;
  started: number;
  uptime: number;
  in_memory?: boolean;
  disk_free: number;
  encryption?: { key?: string; plain?: number; other_keys?: number };
  backup_age?: number;
  undo?: { window: number; reach: number; crowded?: boolean };
  hints: number;
  reads: Requests;
  writes: Requests;
  timeouts: number;
  unavailables: number;
  failures: number;
  errors?: Record<string, number>;
  heap: number;
  memtables: number;
  request_memory: number;
  memory_limit: number;
  compactions: {
    pending_tasks: Record<string, number> | null;
    compactions_completed: number;
    active_compactions: { compaction_type: string; keyspace: string; table: string; completed: number; total: number; unit: string }[] | null;
  };
}

export interface NodeVitals { address: string; host_id: string; self?: boolean; silence?: string; clock_ahead_ms?: number; vitals?: Vitals }

/** Moment is one answer of all nodes. at is the browser's time, in milliseconds. */
export interface Moment { at: number; nodes: NodeVitals[] }

/** The history reaches back so many milliseconds. */
const keptTime = 10 * 60_000;

export function useVitals(): Answer<Moment[]> {
  const kept = useRef<Moment[]>([]);
  return useAnswer(async () => {
    const { nodes } = await call<{ nodes: NodeVitals[] }>("vitals");
    const at = Date.now();
    keepColours(nodes);
    return (kept.current = [...kept.current.filter((m) => m.at < at && m.at > at - keptTime), { at, nodes }]);
  }, [], pollTime);
}
