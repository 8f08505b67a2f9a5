import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { access, call, inSession, type Size } from "./api";
import { colourOf } from "./colours";
import { bytes, clock, cut, messageOf, number } from "./format";
import { Happened } from "./happened";
import { TopPartitions } from "./largest";
import { type Answer, Card, pollTime, Problem, Progress, Table, useAnswer } from "./parts";
import { gapsOf, happenings, type Past, recorded, recordedSince, watched, withSilent } from "./past";
import { asked, go, live, type Place, refreshTime, type Span } from "./place";
import type { Scene } from "./plot";
import { Plots } from "./plots";
import { RangeChoice } from "./range";
import type { OpenInQuery } from "./statements";
import type { Moment } from "./vitals";

/** Sample is a partition that a sampler has counted. The true count lies between count - error and count. */
interface Sample { table: string; value: string; count: number; error: number }

type Samples = Record<"READS" | "WRITES" | "WRITE_SIZE", Sample[]>;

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
  const list = (samples: Sample[], head: string, show: (s: Sample) => string, none: string): VNode =>
    <Table heads={["Table", "Partition", `#${head}`]} none={none} rows={samples.map((s) => [s.table, <code>{cut(s.value, 100)}</code>, show(s)])} />;
  const range = (s: Sample): string => (s.error ? `${number(s.count - s.error)} to ${number(s.count)}` : number(s.count));
  const repeated = (samples: Sample[], head: string, done: string): VNode =>
    list(samples.filter((s) => s.count - s.error > 1), head, range, samples.length ? `No partition stands out among those ${done}.` : `Nothing was ${done}.`);
  return (
    <Card title="Hot partitions" same="nodetool profileload 3000" tools={<button aria-disabled={busy} onClick={sample}>{busy ? "Sampling …" : "Sample for 3 seconds"}</button>}>
      <Problem text={error} />
      {!value ? <p class="faint">A sample shows the partitions with the most reads, the most writes and the largest writes.</p> : (
        <div class="samples">
          {repeated(value.READS, "Reads", "read")}
          {repeated(value.WRITES, "Writes", "written")}
          {list(value.WRITE_SIZE, "Largest write", (s) => bytes(s.count), "")}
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

interface Props { moments: Moment[]; place: Place; openInQuery: OpenInQuery }

/** Timeline shows the plots of all nodes or of one, and beside them what happened. */
function Timeline({ past, one, moments, place, openInQuery }: Props & { past: Past; one?: { host_id: string; address: string } }): VNode {
  const nodes = past.nodes.filter((n) => !one || n.host_id === one.host_id);
  const whole = nodes.every((n) => n.covered ?? n.silence === "down");
  const latest = place.range === live ? watched(moments, one?.host_id) : [];
  const range: Span = [place.range === live ? recordedSince(past) : past.from, Math.max(past.to, latest.at(-1)?.at ?? 0, past.from + past.step)];
  // A node cannot tell that it is down or avoided, so the events of one node include what the others say of it.
  const told = past.nodes.map((n) => (nodes.includes(n) ? n : { ...n, events: n.events?.filter((e) => e.peer === one?.address) }));
  const scene: Scene = {
    range, selected: place.selected, events: happenings(told), gaps: gapsOf(past, nodes, typeof place.range === "string"),
    // A selection also fixes the range, so that the plots stand still and a link keeps its meaning.
    select: ([from, to]) => go({ range, selected: [Math.floor(from / past.step) * past.step, Math.ceil(to / past.step) * past.step] }),
  };
  return (
    <div class="night">
      <Plots scene={scene} recorded={recorded(past, nodes)} watched={latest} whole={whole} one={one?.address}
        nodes={one || place.lines ? undefined : nodes} />
      <Happened place={place} scene={scene} nodes={nodes} openInQuery={openInQuery} />
    </div>
  );
}

export function LoadView({ error, ...props }: Props & { error?: string }): VNode {
  const { range, lines, node: chosen } = props.place;
  const { value: past, error: pastError } = useAnswer(() => call<Past>("past", asked(range)).then(withSilent), [String(range)], refreshTime(range));
  const all = props.moments.at(-1)?.nodes;
  if (!all) return <Problem text={error} />;
  const one = all.length === 1 ? all[0] : all.find((n) => n.host_id === chosen);
  const shown = one ? [one] : all;
  const active = shown.flatMap((n) => n.vitals?.compactions.active_compactions?.map((c) => ({ ...c, address: n.address })) ?? []);
  const superuser = !access.logins || access.session?.superuser;
  return (
    <div class="stack">
      <Problem text={error ?? pastError} />
      <div class="tools heading">
        <label>
          Load of{" "}
          <select value={one?.host_id ?? ""} onChange={(e) => go({ node: e.currentTarget.value })}>
            {all.length > 1 && <option value="">the whole cluster</option>}
            {all.map((n) => <option value={n.host_id}>node {n.address}</option>)}
          </select>
        </label>
        <RangeChoice range={range} />
        {!one && <label class="plain"><input type="checkbox" checked={!lines} onChange={() => go({ lines: lines ? undefined : "kinds" })} /> A line for each node</label>}
        {past?.nodes.filter((n) => n.silence && shown.some((s) => s.host_id === n.host_id && !s.silence))
          .map((n) => <span class="busy" role="status">The past of {n.address} is missing: {n.silence}</span>)}
        {shown.filter((n) => n.silence).map((n) => <span class="busy" role="status">No figures of {n.address}: {n.silence}</span>)}
        <footer class="faint hint">Same as <code>nodetool vitals</code> and <code>topqueries</code></footer>
      </div>
      {!one && !lines && (
        <div class="nodekey" role="group" aria-label="Nodes">
          {all.map((n) => <button class={colourOf(n.host_id)} title="Show only this node" onClick={() => go({ node: n.host_id })}>{n.address}</button>)}
        </div>
      )}
      {past && <Timeline past={past} one={one} {...props} />}
      {active.length > 0 && (
        <Card title="Running compactions" same="nodetool compactionstats">
          {active.map((c) => (
            <Progress label={`${c.compaction_type} of ${c.keyspace}.${c.table} on ${c.address}`} done={c.completed} total={c.total}
              detail={c.unit === "bytes" ? `${bytes(c.completed)} of ${bytes(c.total)}` : `${number(c.completed)} of ${number(c.total)} ${c.unit}`} />
          ))}
        </Card>
      )}
      {superuser && <TopPartitions />}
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
