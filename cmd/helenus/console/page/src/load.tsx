import type { VNode } from "preact";
import { useRef, useState } from "preact/hooks";
import { access, call, inSession, type Size } from "./api";
import { bytes, clock, cut, messageOf, number } from "./format";
import { type Answer, Card, pollTime, Problem, Progress, Table, useAnswer } from "./parts";
import { Plot } from "./plot";

interface Requests { count: number; p50: number; p99: number }

/** Load is loadView of views.go. */
interface Load {
  at: number;
  started: number;
  reads: Requests;
  writes: Requests;
  timeouts: number;
  unavailables: number;
  failures: number;
  heap: number;
  memtables: number;
  request_memory: number;
  compactions: {
    pending_tasks: Record<string, number> | null;
    compactions_completed: number;
    active_compactions: { compaction_type: string; keyspace: string; table: string; completed: number; total: number; unit: string }[] | null;
  };
  large: Size[];
}

type Samples = Record<"READS" | "WRITES" | "WRITE_SIZE", { table: string; value: string; count: number }[]>;

/** The plots reach back so many milliseconds. */
const keptTime = 10 * 60_000;

function Plots({ past }: { past: Load[] }): VNode {
  const times = past.map((l) => l.at / 1000);
  const rate = (total: (l: Load) => number): (number | null)[] => past.map((l, i) => {
    const last = past[i - 1];
    return last?.started === l.started ? ((total(l) - total(last)) * 1000) / (l.at - last.at) : null;
  });
  const latency = (pick: (l: Load) => number): (number | null)[] => past.map((l) => pick(l) || null);
  const mebibytes = (pick: (l: Load) => number): number[] => past.map((l) => pick(l) / 2 ** 20);
  const scrape = `curl ${location.origin}/metrics`;
  const ms = (n: number): string => `${number(n)} ms`;
  return (
    <div class="plots">
      <Plot title="Requests a second" same={scrape} times={times} show={number}
        lines={{ Reads: rate((l) => l.reads.count), Writes: rate((l) => l.writes.count) }} />
      <Plot title="Read latency" same="nodetool proxyhistograms" times={times} show={ms}
        lines={{ Median: latency((l) => l.reads.p50), "99th percentile": latency((l) => l.reads.p99) }} />
      <Plot title="Write latency" same="nodetool proxyhistograms" times={times} show={ms}
        lines={{ Median: latency((l) => l.writes.p50), "99th percentile": latency((l) => l.writes.p99) }} />
      <Plot title="Errors a second" same={scrape} times={times} show={number}
        lines={{ Timeouts: rate((l) => l.timeouts), Unavailable: rate((l) => l.unavailables), Failures: rate((l) => l.failures) }} />
      <Plot title="Memory" same="nodetool info" times={times} show={(n) => `${number(n)} MiB`}
        lines={{ Heap: mebibytes((l) => l.heap), Memtables: mebibytes((l) => l.memtables), Requests: mebibytes((l) => l.request_memory) }} />
      <Plot title="Compactions" same="nodetool compactionstats" times={times} show={number}
        lines={{
          Running: past.map((l) => l.compactions.active_compactions?.length ?? 0),
          Pending: past.map((l) => Object.values(l.compactions.pending_tasks ?? {}).reduce((a, b) => a + b, 0)),
          "Ended a second": rate((l) => l.compactions.compactions_completed),
        }} />
    </div>
  );
}

function SlowQueries(): VNode {
  const { value, error } = useAnswer(() => inSession<{ at: number; took: number; plan: string; query: string }[]>("slow"), [], pollTime);
  return (
    <Card title="Slow queries" same="grep 'Slow query' LOG">
      <Problem text={error} />
      {value && !error && (
        <div class="slow" tabIndex={0}>
          <Table heads={["At", "Statement and plan", "#Took"]} none="No SELECT has taken longer than slow_query_log_timeout."
            rows={value.map((s) => [<time>{clock(s.at)}</time>, <><code>{s.query}</code><div class="faint">{cut(s.plan, 300)}</div></>, `${number(s.took)} ms`])} />
        </div>
      )}
    </Card>
  );
}

function HotPartitions(): VNode {
  const [{ value, error, busy }, setState] = useState<Answer<Samples> & { busy?: boolean }>({});
  const sample = (): void => {
    if (busy) return;
    setState({ value, busy: true });
    inSession<Samples>("hot").then((value) => setState({ value }), (e) => setState({ error: messageOf(e) }));
  };
  const list = (kind: keyof Samples, head: string, show: (n: number) => string, none: string): VNode =>
    <Table heads={["Table", "Partition", `#${head}`]} none={none} rows={value![kind].map((s) => [s.table, <code>{cut(s.value, 100)}</code>, show(s.count)])} />;
  return (
    <Card title="Hot partitions" same="nodetool profileload 3000" tools={<button aria-disabled={busy} onClick={sample}>{busy ? "Sampling …" : "Sample for 3 seconds"}</button>}>
      <Problem text={error} />
      {!value ? <p class="faint">A sample shows the partitions with the most reads, the most writes and the largest writes.</p> : (
        <div class="samples">
          {list("READS", "Reads", number, "Nothing was read.")}
          {list("WRITES", "Writes", number, "Nothing was written.")}
          {list("WRITE_SIZE", "Largest write", bytes, "")}
        </div>
      )}
    </Card>
  );
}

/** LoadView collects figures as long as the page is open, because the node keeps no history. */
export function LoadView({ shown }: { shown: boolean }): VNode | null {
  const kept = useRef<Load[]>([]);
  const { value: past, error } = useAnswer(async () => {
    const now = await call<Load>("load");
    return (kept.current = [...kept.current.filter((l) => l.at < now.at && l.at > now.at - keptTime), now]);
  }, [], pollTime);
  const now = past?.at(-1);
  if (!shown) return null;
  if (!past || !now) return <Problem text={error} />;
  const active = now.compactions.active_compactions ?? [];
  const superuser = !access.logins || access.session?.superuser;
  return (
    <div class="stack">
      <Problem text={error} />
      <Plots past={past} />
      {active.length > 0 && (
        <Card title="Running compactions" same="nodetool compactionstats">
          {active.map((c) => (
            <Progress label={`${c.compaction_type} of ${c.keyspace}.${c.table}`} done={c.completed} total={c.total}
              detail={c.unit === "bytes" ? `${bytes(c.completed)} of ${bytes(c.total)}` : `${number(c.completed)} of ${number(c.total)} ${c.unit}`} />
          ))}
        </Card>
      )}
      {superuser && <HotPartitions />}
      <div class="pair">
        {superuser ? <SlowQueries /> : (
          <Card title="Hot partitions and slow queries"><p class="faint">They show keys and values, so they need a superuser's login.</p></Card>
        )}
        <Card title="Large partitions" same="nodetool tablestats -s compacted_partition_maximum_bytes">
          <Table heads={["Table", "#Largest partition"]} none="No table has been flushed yet." rows={now.large.map((s) => [`${s.keyspace}.${s.table}`, bytes(s.largest)])} />
        </Card>
      </div>
    </div>
  );
}
