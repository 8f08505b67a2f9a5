import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { lookUp } from "./api";
import { colourOf } from "./colours";
import { cut, number } from "./format";
import { Card, Problem, useAnswer } from "./parts";

/** Step is an event of a trace. It lasts from its node's event before it, in microseconds since the request began. */
interface Step { node: string; activity: string; from: number; to: number }

interface Timeline { nodes: string[]; steps: Step[]; duration: number }

/** A trace with more steps than foldedAbove shows its first and its last ones, until it is unfolded. */
const [foldedAbove, firstSteps, lastSteps] = [16, 8, 4];

const eventsOf = (id: string): string => `SELECT event_id, source, source_elapsed, activity FROM system_traces.events WHERE session_id = ${id};`;

function microsOf(timeuuid: string): bigint {
  const [low, middle, high = ""] = timeuuid.split("-");
  return BigInt(`0x${high.slice(1)}${middle}${low}`) / 10n;
}

async function readTrace(id: string): Promise<Timeline> {
  // A trace is written after its request is answered.
  let coordinator = "", duration = "";
  for (let tries = 0; !duration; tries++) {
    if (tries === 40) throw new Error("The trace was not written within ten seconds.");
    await new Promise((done) => setTimeout(done, 250));
    [coordinator = "", duration = ""] = (await lookUp(`SELECT coordinator, duration FROM system_traces.sessions WHERE session_id = ${id}`))[0] ?? [];
  }
  const events = (await lookUp(eventsOf(id))).map(([uuid = "", node = "", elapsed, activity = ""]) => ({ at: microsOf(uuid), node, elapsed: Number(elapsed), activity }));
  const first = events.find((e) => e.node === coordinator) ?? events[0];
  const reached = new Map<string, number>();
  const steps = events.map(({ at, node, elapsed, activity }) => {
    const to = Math.max(Number(at - first!.at) + first!.elapsed, 0); // another node's clock may be behind
    const from = reached.get(node) ?? Math.max(to - elapsed, 0);
    reached.set(node, to);
    return { node, activity, from, to };
  });
  return { nodes: [...new Set([coordinator, ...reached.keys()])], steps, duration: Number(duration) };
}

function Drawing({ nodes, steps, duration }: Timeline): VNode {
  const [unfolded, setUnfolded] = useState(false);
  const long = steps.length > foldedAbove;
  const end = steps.reduce((most, s) => Math.max(most, s.to), Math.max(duration, 1));
  const bar = (s: Step): VNode => <i style={{ left: `${(s.from / end) * 100}%`, width: `${((s.to - s.from) / end) * 100}%` }} title={cut(s.activity, 200)} />;
  const time = (micros: number): string => `${(micros / 1000).toFixed(3)} ms`;
  const row = (s: Step): VNode => (
    <div class={`step ${colourOf(s.node)}`}>
      <span><b>{s.node}</b> {cut(s.activity, 200)}</span>
      <span class="number faint">{time(s.to)}</span>
      <span class="track">{bar(s)}</span>
    </div>
  );
  return (
    <div class="timeline">
      {nodes.map((node, n) => (
        <div class={`lane ${colourOf(node)}`}>
          <span><b>{node}</b> <span class="faint">{n ? "replica" : `coordinator, answered after ${number(duration / 1000)} ms`}</span></span>
          <span />
          <span class="track">{steps.filter((s) => s.node === node).map(bar)}</span>
        </div>
      ))}
      {(long ? steps.slice(0, firstSteps) : steps).map(row)}
      {long && (
        <button class="link" aria-expanded={unfolded} onClick={() => setUnfolded(!unfolded)}>
          {unfolded ? "Hide" : "Show"} {number(steps.length - firstSteps - lastSteps)} more steps
        </button>
      )}
      {long && steps.slice(unfolded ? firstSteps : -lastSteps).map(row)}
    </div>
  );
}

export function Trace({ id }: { id: string }): VNode {
  const { value, error } = useAnswer(() => readTrace(id), []);
  return (
    <Card title="Trace" same={eventsOf(id)}>
      <Problem text={error} />
      {value ? <Drawing {...value} /> : !error && <p class="faint">Waiting for the trace …</p>}
    </Card>
  );
}
