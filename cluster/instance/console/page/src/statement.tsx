import type { VNode } from "preact";
import { access, asViewer, logIn } from "./api";
import { errorName, micros, moment, number, period, short, zone } from "./format";
import { Card, Problem, useAnswer } from "./parts";
import type { Asked } from "./past";
import { asked, go, link, type Place, refreshTime } from "./place";
import { Plot, type Scene } from "./plot";
import { RangeChoice } from "./range";
import { Advised, columns, type Costed, type Figure, figureOf, type OpenInQuery } from "./statements";

/** Detail is the type Statement of cluster/instance/insight. */
interface Detail {
  from: number;
  to: number;
  step: number;
  figures?: Costed;
  trend?: Partial<Record<Figure, number>>[];
  plan?: string;
  refusal?: string;
  failure?: { at: number; code: string; message?: string };
  failed_on?: string;
  missing?: Asked[];
}

function Trend({ detail: { from, to, step, trend = [] }, place }: { detail: Detail; place: Place }): VNode {
  const scene: Scene = {
    range: [from, to], selected: place.selected, events: [], gaps: [],
    select: ([a, b]) => go({ range: [from, to], selected: [Math.floor(a / step) * step, Math.ceil(b / step) * step] }),
  };
  const times = trend.map((_, i) => Math.min(from + (i + 0.5) * step, to - 1));
  const seconds = (i: number): number => Math.max(Math.min(step, to - from - i * step) / 1000, 1);
  // A step without figures gets no point, because the statement may only have been too cheap for the history.
  const line = (f: Figure): (number | null)[] => trend.map((p, i) => (!p.calls && !p.errors ? null : f.endsWith("micros") ? p[f]! : p[f]! / seconds(i)));
  const plot = (title: string, show: (n: number) => string, figures: Figure[]): VNode =>
    <Plot title={title} of="all nodes" scene={scene} times={times} show={show} lines={Object.fromEntries(figures.map((f) => [columns[f], line(f)]))} />;
  return (
    <div class="plots trend">
      {plot("Calls a second", number, ["calls", "errors"])}
      {plot("Latency", micros, ["p50_micros", "p99_micros"])}
      {plot("Rows a second", short, ["rows_read", "rows_returned"])}
    </div>
  );
}

function LastError({ detail: { failure, failed_on, figures } }: { detail: Detail }): VNode {
  if (!failure) {
    return <p class="faint">{figures?.errors ? `${errorName(figures.last_error ?? "unknown")}. No running node remembers its message.` : "No error is recorded."}</p>;
  }
  return (
    <>
      <p><b class="bad">{errorName(failure.code)}</b> at <time>{moment(failure.at)} {zone(failure.at)}</time> on {failed_on}</p>
      {failure.message ? <code>{failure.message}</code> : <p class="faint">The message is hidden, because it can quote a value.</p>}
    </>
  );
}

/** StatementView is the page of one statement. */
export function StatementView({ place, openInQuery }: { place: Place; openInQuery: OpenInQuery }): VNode {
  const ask = async (): Promise<Detail> => {
    // The message of an error needs a session. The rest of the page must also work on a node that refuses one.
    if (!access.logins && !access.session) await logIn("", "").catch(() => {});
    return asViewer<Detail>("statement", { ...asked(place.range), id: place.statement });
  };
  const { value: detail, error } = useAnswer(ask, [String(place.range)], refreshTime(place.range));
  const s = detail?.figures;
  return (
    <div class="stack">
      <div class="tools heading">
        <a class="back" href={link("Statements", { ...place, statement: undefined })}>← Back to the list</a>
        <RangeChoice range={place.range} />
        {detail?.missing?.map((n) => <span class="busy" role="status">Missing from {n.address}: {n.silence}</span>)}
      </div>
      <Problem text={error} />
      {!s ? !error && <p class="faint">{detail ? "This statement is not recorded in this time, or it is hidden from you." : "Loading …"}</p> : (
        <>
          <Card title="Statement" tools={<span class="faint scope">{detail.trend ? period(place.range) : "Since the nodes started"}</span>}>
            <p><code>{s.statement}</code> {s.keyspace && <mark>in {s.keyspace}</mark>} {s.role && <mark>role {s.role}</mark>}</p>
            <dl class="legend figures">
              {(Object.keys(columns) as Figure[]).map((f) => <div><dt>{columns[f]}</dt><dd class={f === "errors" && s[f] ? "bad" : ""}>{figureOf(s, f)}</dd></div>)}
            </dl>
            <Advised of={s} openInQuery={openInQuery} />
          </Card>
          <div class="pair">
            <Card title="Plan">
              {detail.refusal ? <p class="problem">It has no plan with the present schema: {detail.refusal}</p> : <p>{detail.plan ?? "Only a statement about rows has a plan."}</p>}
            </Card>
            <Card title="Last error"><LastError detail={detail} /></Card>
          </div>
          {detail.trend ? <Trend detail={detail} place={place} /> : <p class="faint">The history has no figures of this statement in this time.</p>}
        </>
      )}
    </div>
  );
}
