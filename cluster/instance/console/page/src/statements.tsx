import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { asViewer } from "./api";
import { isSystem } from "./catalog";
import { count, errorName, micros, number, period, short } from "./format";
import { type Answer, Card, Problem, Right, useAnswer, useKept } from "./parts";
import type { Asked } from "./past";
import { asked, link, type Place, refreshTime, type Span } from "./place";
import { RangeChoice } from "./range";
import { RunningNow } from "./running";

export const columns = {
  total_micros: "Total time", calls: "Calls", errors: "Errors", p50_micros: "Median", p99_micros: "99th",
  rows_returned: "Returned", rows_read: "Rows read", tombstones_read: "Tombstones", disk_reads: "Disk reads",
};
export type Figure = keyof typeof columns;

interface Advice { problem: string; evidence: string; fix: string; command?: string }

/** Costed is the type Judged of cql/statements. */
export interface Costed extends Record<Figure, number> { id: string; statement: string; brief?: string; last_error?: string; keyspace?: string; role?: string; advice?: Advice[] }

interface Top { statements: Costed[]; failing?: Costed[]; only_own?: boolean; missing?: Asked[] }

export type OpenInQuery = (text: string) => void;

/** useStatements asks for a range of time, or without one for the totals since each node's start. It never shows another range's answer. */
function useStatements(range: string | Span | undefined, top: number): Answer<Top> {
  const of = String(range);
  const ask = async (): Promise<Top & { of: string }> => ({ ...(await asViewer<Top>("statements", { ...(range && asked(range)), top })), of });
  const { value, error } = useAnswer(ask, [of], refreshTime(range ?? "10m"));
  return { value: value?.of === of ? value : undefined, error };
}

export function figureOf(s: Costed, figure: Figure): string {
  return figure.endsWith("micros") ? micros(s[figure]) : short(s[figure]);
}

/** Named is the text of a statement, as a link to its page. */
function Named({ of, place }: { of: Costed; place: Place }): VNode {
  const text = <code>{of.brief ?? of.statement}</code>;
  return of.id === "0" ? text : <a class="named" href={link("Statements", { ...place, statement: of.id })}>{text}</a>;
}

function OnlyOwn({ top }: { top?: Top }): VNode | null {
  return top?.only_own ? <p class="faint">The statements of other roles are hidden from you. <Right /></p> : null;
}

export function Advised({ of, openInQuery }: { of: Costed; openInQuery: OpenInQuery }): VNode {
  return (
    <>
      {of.advice?.map(({ problem, evidence, fix, command }) => (
        <p class="warning advice">
          <b>{problem}.</b> {evidence} {fix}
          {command && <code>{command}</code>}
          {command?.startsWith("CREATE") && <button class="link" onClick={() => openInQuery(command)}>Open in the editor</button>}
        </p>
      ))}
    </>
  );
}

/** Share is a bar for a statement's part of a figure. */
function Share({ of, among, figure }: { of: Costed; among: Costed[]; figure: Figure }): VNode {
  return <div class="share"><i style={{ width: `${(100 * of[figure]) / Math.max(1, ...among.map((s) => s[figure]))}%` }} /></div>;
}

/** Costliest lists the costliest and the failing statements of a range of time, beside the plots. */
export function Costliest({ place, openInQuery }: { place: Place; openInQuery: OpenInQuery }): VNode {
  const { value, error } = useStatements(place.selected ?? place.range, 50); // most may be look-ups
  const ranked = value?.statements.concat(value.failing ?? []).filter((s) => s.id !== "0" && !isLookUp(s));
  const all = ranked?.filter((s, i) => i < 5 || s.errors > 0).slice(0, 15);
  return (
    <div class="costliest">
      <Problem text={error} />
      <OnlyOwn top={value} />
      {!all?.length && !error && <p class="faint">{all ? "No statement was recorded in this time." : "Loading …"}</p>}
      {all?.map((s) => (
        <article key={s.id}>
          <Named of={s} place={place} />
          <Share of={s} among={all} figure="total_micros" />
          <p class="faint scope">
            {micros(s.total_micros)} in {count(s.calls, "call")} · 99th percentile {micros(s.p99_micros)}{s.role && ` · role ${s.role}`}
            {s.errors > 0 && <span class="bad"> · {count(s.errors, "error")}{s.last_error && ` (${errorName(s.last_error)})`}</span>}
          </p>
          <Advised of={s} openInQuery={openInQuery} />
        </article>
      ))}
    </div>
  );
}

const listed = 100;

/** isLookUp is true for the reads by which the console, the shell and drivers learn the schema and the ring, unless they fail or have advice. */
function isLookUp({ statement, errors, advice }: Costed): boolean {
  const keyspace = /^SELECT\b.*?\bFROM (\w+)\./is.exec(statement)?.[1] ?? "";
  return !errors && !advice?.length && (isSystem(keyspace) || statement.startsWith("DESCRIBE"));
}

export function StatementsView({ place, openInQuery }: { place: Place; openInQuery: OpenInQuery }): VNode {
  const [order, setOrder] = useKept<Figure>("order", "total_micros");
  const [search, setSearch] = useKept("search", "");
  const [totals, setTotals] = useKept("totals", false);
  const [withLookUps, setWithLookUps] = useState(false);
  const range = place.selected ?? place.range;
  const { value, error } = useStatements(totals ? undefined : range, 1000);
  const matches = (s: Costed): boolean => [s.statement, s.keyspace, s.role, s.advice?.map((a) => a.problem)].join(" ").toLowerCase().includes(search.toLowerCase());
  const found = value?.statements.filter(matches).sort((a, b) => b[order] - a[order]) ?? [];
  const all = withLookUps ? found : found.filter((s) => !isLookUp(s));
  const figures = Object.keys(columns) as Figure[];
  return (
    <div class="stack">
      <div class="tools heading">
        {!totals && <RangeChoice range={range} />}
        <label class="plain"><input type="checkbox" checked={totals} onChange={() => setTotals(!totals)} /> Totals since the nodes started</label>
        {value?.missing?.map((n) => <span class="busy" role="status">Missing from {n.address}: {n.silence}</span>)}
      </div>
      <Problem text={error} />
      <OnlyOwn top={value} />
      <RunningNow />
      <Card title={totals ? "Since the nodes started" : period(range)} same={`nodetool topqueries${totals ? "" : " --since TIME"}`}
        tools={<input type="search" placeholder="Text, role or advice" aria-label="Search" value={search} onInput={(e) => setSearch(e.currentTarget.value)} />}>
        {all.length === 0 ? <p class="faint">{value ? "No statement was found." : "Loading …"}</p> : (
          <table class="list costs">
            <thead>
              <tr>
                <th>Statement</th>
                {figures.map((f) => <th class="number" aria-sort={f === order ? "descending" : undefined}><button onClick={() => setOrder(f)}>{columns[f]}</button></th>)}
              </tr>
            </thead>
            <tbody>
              {all.slice(0, listed).map((s) => (
                <tr key={s.id}>
                  <td>
                    <Named of={s} place={place} /> {s.keyspace && !s.statement.includes(`${s.keyspace}.`) && <mark>in {s.keyspace}</mark>} {s.role && <mark>role {s.role}</mark>}
                    <Share of={s} among={all} figure={order} />
                    <Advised of={s} openInQuery={openInQuery} />
                  </td>
                  {figures.map((f) => (
                    <td class={`number ${!s[f] ? "faint" : f === "errors" ? "bad" : ""}`} data-head={columns[f]} title={f.endsWith("micros") ? undefined : number(s[f])}>
                      {figureOf(s, f)}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        )}
        {all.length > listed && <p class="faint">The search also finds {count(all.length - listed, "further statement")}.</p>}
        {all.length < found.length && <button class="link" onClick={() => setWithLookUps(true)}>Show {count(found.length - all.length, "read")} of system tables</button>}
      </Card>
    </div>
  );
}
