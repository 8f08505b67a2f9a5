// What several views are made of.
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { kept, keptKey, noAnswer } from "./api";
import { clock, cut, messageOf } from "./format";

/** pollTime is the pause between two questions of a live view, in milliseconds. */
export const pollTime = 2000;

/** A live view takes a node for silent after so many milliseconds without an answer. */
const silentTime = 20_000;

export interface Answer<T> { value?: T; error?: string }

/** useAnswer asks again when the inputs change, and after each pause if there is one. An error keeps the last value, and tells its age. */
export function useAnswer<T>(ask: () => Promise<T>, inputs: unknown[], pause?: number): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T> & { at?: number }>({});
  useEffect(() => {
    let wanted = true;
    let timer: number | undefined;
    const round = async (): Promise<void> => {
      if (pause) timer = window.setTimeout(() => setAnswer((old) => ({ ...old, error: noAnswer })), silentTime);
      const news = await ask().then((value) => ({ value, at: Date.now(), error: undefined }), (e) => ({ error: messageOf(e) }));
      if (!wanted) return;
      clearTimeout(timer);
      setAnswer((old) => ({ ...old, ...news }));
      if (pause) timer = window.setTimeout(() => void round(), pause);
    };
    void round();
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, inputs);
  return answer.error && answer.at ? { ...answer, error: `${answer.error} What is shown is old, from ${clock(answer.at)}.` } : answer;
}

/** useKept is a state that outlasts its view and a reload. */
export function useKept<T>(name: string, initial: T): [T, (value: T) => void] {
  const [key] = useState(keptKey(name));
  const [value, setValue] = useState(() => kept(key, initial));
  return [value, (next) => {
    sessionStorage.setItem(key, JSON.stringify(next));
    setValue(next);
  }];
}

export function Problem({ text }: { text?: string }): VNode | null {
  return text ? <p class="problem" role="alert">{cut(text, 2000)}</p> : null;
}

/** Card is a part of a view. same has the CQL or nodetool lines that tell the same. */
export function Card({ title, same, tools, children }: { title: string; same?: string | string[]; tools?: ComponentChildren; children?: ComponentChildren }): VNode {
  return (
    <section class="card" aria-label={title}>
      <header><h2>{title}</h2>{tools}</header>
      {children}
      {same && <footer>Same as {[same].flat().map((line, i) => <>{i > 0 && " and "}<code>{line}</code></>)}</footer>}
    </section>
  );
}

/** Key marks a column with its role in the table, such as "partition key". */
export function Key({ role }: { role: string }): VNode {
  return <mark class={role.split(" ")[0]}>{role}</mark>;
}

export function Progress({ label, done, total, detail }: { label: string; done: number; total: number; detail: string }): VNode {
  return (
    <label class="progress">
      <span>{label}</span>
      <span class="faint">{detail}</span>
      {total > 0 ? <progress value={done} max={total} /> : <progress />}
    </label>
  );
}

/** Table is a list with heads. A head that begins with # is that of a column of numbers. */
export function Table({ heads, rows, none }: { heads: string[]; rows: ComponentChildren[][]; none: string }): VNode {
  if (rows.length === 0) return <p class="faint">{none}</p>;
  const kind = (i: number): string | undefined => (heads[i]?.startsWith("#") ? "number" : undefined);
  return (
    <table class="list">
      <thead><tr>{heads.map((head, i) => <th class={kind(i)}>{head.replace("#", "")}</th>)}</tr></thead>
      <tbody>{rows.map((row) => <tr>{row.map((cell, i) => <td class={kind(i)}>{cell}</td>)}</tr>)}</tbody>
    </table>
  );
}

/** colour returns the class with the n-th colour. */
export function colour(n: number): string {
  return `colour${n % 8}`;
}

/** Right says how a role gets to see all activity. */
export function Right(): VNode {
  return <>To see all, log in as a superuser, or as a role that has <code>SELECT ON system_views.statements</code>.</>;
}
