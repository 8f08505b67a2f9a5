import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { access, call, inSession, type Size } from "./api";
import { bytes, clock, cut, messageOf, number } from "./format";
import { type Answer, Card, pollTime, Problem, Progress, Table, useAnswer } from "./parts";
import { Plot } from "./plot";
import type { Moment, Vitals } from "./vitals";

type Samples = Record<"READS" | "WRITES" | "WRITE_SIZE", { table: string; value: string; count: number }[]>;

type Figure = (v: Vitals) => number;

const sum = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0);

/** Plots draws the nodes of the moments together. one names the node if they hold only a chosen one. */
function Plots({ past, one }: { past: Moment[]; one?: string }): VNode {
  const times = past.map((m) => m.at / 1000);
  const told = past.map((m) => m.nodes.flatMap((n) => n.vitals ?? []));
  const line = (of: (all: Vitals[]) => number | null): (number | null)[] => told.map((all) => (all.length ? of(all) : null));
  // Each node has a rate of its own, so that one that comes or goes makes no jump.
  const rate = (total: Figure): (number | null)[] => past.map((m, i) => {
    const rates = m.nodes.flatMap(({ host_id, vitals: now }) => {
      const last = past[i - 1]?.nodes.find((n) => n.host_id === host_id)?.vitals;
      return now && last?.started === now.started && last.at < now.at ? ((total(now) - total(last)) * 1000) / (now.at - last.at) : [];
    });
    return rates.length ? sum(rates) : null;
  });
  const slowest = (figure: Figure): (number | null)[] => line((all) => Math.max(...all.map(figure)) || null);
  const fullest = (figure: Figure): (number | null)[] => line((all) => figure(all.reduce((a, b) => (b.heap / b.memory_limit > a.heap / a.memory_limit ? b : a))) / 2 ** 20);
  const total = (figure: Figure): (number | null)[] => line((all) => sum(all.map(figure)));
  const ms = (n: number): string => `${number(n)} ms`;
  return (
    <div class="plots">
      <Plot title="Requests a second" of={one ?? "all nodes"} times={times} show={number}
        lines={{ Reads: rate((v) => v.reads.count), Writes: rate((v) => v.writes.count) }} />
      <Plot title="Read latency" of={one ?? "slowest node"} times={times} show={ms}
        lines={{ Median: slowest((v) => v.reads.p50), "99th percentile": slowest((v) => v.reads.p99) }} />
      <Plot title="Write latency" of={one ?? "slowest node"} times={times} show={ms}
        lines={{ Median: slowest((v) => v.writes.p50), "99th percentile": slowest((v) => v.writes.p99) }} />
      <Plot title="Errors a second" of={one ?? "all nodes"} times={times} show={number}
        lines={{ Timeouts: rate((v) => v.timeouts), Unavailable: rate((v) => v.unavailables), Failures: rate((v) => v.failures) }} />
      <Plot title="Memory" of={one ?? "fullest node"} times={times} show={(n) => `${number(n)} MiB`} limit="Limit"
        lines={{ Heap: fullest((v) => v.heap), Memtables: fullest((v) => v.memtables), Requests: fullest((v) => v.request_memory), Limit: fullest((v) => v.memory_limit) }} />
      <Plot title="Compactions" of={one ?? "all nodes"} times={times} show={number}
        lines={{
          Running: total((v) => v.compactions.active_compactions?.length ?? 0),
          Pending: total((v) => sum(Object.values(v.compactions.pending_tasks ?? {}))),
          "Ended a second": rate((v) => v.compactions.compactions_completed),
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

function LargePartitions(): VNode {
  const { value, error } = useAnswer(() => call<{ large: Size[] }>("load"), [], pollTime);
  return (
    <Card title="Large partitions" same="nodetool tablestats -s compacted_partition_maximum_bytes">
      <Problem text={error} />
      {value && <Table heads={["Table", "#Largest partition"]} none="No table has been flushed yet." rows={value.large.map((s) => [`${s.keyspace}.${s.table}`, bytes(s.largest)])} />}
    </Card>
  );
}

export function LoadView({ past, error }: { past: Moment[]; error?: string }): VNode {
  const [chosen, setChosen] = useState("");
  const all = past.at(-1)?.nodes;
  if (!all) return <Problem text={error} />;
  const one = all.length === 1 ? all[0] : all.find((n) => n.host_id === chosen);
  const shown = one ? [one] : all;
  const active = shown.flatMap((n) => n.vitals?.compactions.active_compactions?.map((c) => ({ ...c, address: n.address })) ?? []);
  const superuser = !access.logins || access.session?.superuser;
  return (
    <div class="stack">
      <Problem text={error} />
      <div class="tools heading">
        <label>
          Load of{" "}
          <select value={one?.host_id ?? ""} onChange={(e) => setChosen(e.currentTarget.value)}>
            {all.length > 1 && <option value="">the whole cluster</option>}
            {all.map((n) => <option value={n.host_id}>node {n.address}</option>)}
          </select>
        </label>
        {shown.filter((n) => n.silence).map((n) => <span class="busy" role="status">No figures of {n.address}: {n.silence}</span>)}
        <footer class="faint hint">Same as <code>nodetool vitals</code></footer>
      </div>
      <Plots past={one ? past.map((m) => ({ ...m, nodes: m.nodes.filter((n) => n.host_id === one.host_id) })) : past} one={one?.address} />
      {active.length > 0 && (
        <Card title="Running compactions" same="nodetool compactionstats">
          {active.map((c) => (
            <Progress label={`${c.compaction_type} of ${c.keyspace}.${c.table} on ${c.address}`} done={c.completed} total={c.total}
              detail={c.unit === "bytes" ? `${bytes(c.completed)} of ${bytes(c.total)}` : `${number(c.completed)} of ${number(c.total)} ${c.unit}`} />
          ))}
        </Card>
      )}
      <h2 class="heading">Only on node {all.find((n) => n.self)?.address}, which serves this page</h2>
      {superuser && <HotPartitions />}
      <div class="pair">
        {superuser ? <SlowQueries /> : (
          <Card title="Hot partitions and slow queries"><p class="faint">They show keys and values, so they need a superuser's login.</p></Card>
        )}
        <LargePartitions />
      </div>
    </div>
  );
}
