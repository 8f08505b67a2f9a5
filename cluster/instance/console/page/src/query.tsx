import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { PrismEditor } from "prism-code-editor";
import { insertText } from "prism-code-editor/utils";
import { query, textOf } from "./api";
import { Code, openEditor } from "./editor";
import { count, cut, messageOf, number } from "./format";
import { draft, history, keepDraft, remember } from "./history";
import { Card, Problem, useKept } from "./parts";
import { Rows } from "./rows";
import { levels, type Mode, type Order, type Outcome, pageRows, type Result, rowsShown, run } from "./run";
import { save } from "./save";
import { Trace } from "./trace";
import { Tree } from "./tree";

/** Handed is a statement that another view hands over, to be put into the editor. It runs at once only if "run" says so. */
export interface Handed { text: string; run: boolean }

/** Work is something that the button Stop can end. */
type Work = (signal: AbortSignal) => Promise<void>;

/** replace makes a statement the editor's only text, so that Run repeats no earlier one. The earlier text moves to the history. */
function replace(editor: PrismEditor, statement: string): void {
  if (editor.value.trim()) remember(editor.value);
  insertText(editor, statement, 0, editor.value.length);
}

function ResultCard({ result, setResult, start }: { result: Result; setResult: (r: Result) => void; start: (work: Work) => void }): VNode {
  const { statement, pages, shown, ran, took } = result;
  const page = pages[shown]!;
  const { rows, before, after } = rowsShown(result);
  const paged = pages[0]!.next !== undefined;
  const described = /^desc/i.test(statement.text) && page.columns.at(-1)?.name === "create_statement";
  const turn = (to: number): void => start(async (signal) => {
    if (to < 0 || (to === pages.length && !page.next)) return;
    const more = to < pages.length ? [] : [await query({ ...statement, rows: Math.min(page.page_rows, pageRows + 1 - after), page: page.next }, signal)];
    setResult({ ...result, pages: [...pages, ...more], shown: to });
  });
  let summary = page.columns.length ? count(rows.length, "row") : "Done";
  if (paged) summary = rows.length ? `Rows ${number(before + 1)} to ${number(before + rows.length)}` : "No more rows";
  // aria-disabled keeps the keyboard's focus on a button at the last page.
  const tools = (
    <div class="tools">
      <span class="faint" role="status">{summary}{shown === 0 && `, ${ran > 1 ? `${count(ran, "statement")} in ` : ""}${number(Math.ceil(took))} ms`}</span>
      {paged && <button aria-disabled={shown === 0} onClick={() => turn(shown - 1)}>Previous</button>}
      {paged && <button aria-disabled={!page.next} onClick={() => turn(shown + 1)}>Next</button>}
      {page.columns.length > 0 && (["csv", "json"] as const).map((kind) => (
        <button onClick={() => start((signal) => save(kind, statement, pages, signal))}>Save {kind.toUpperCase()}</button>
      ))}
    </div>
  );
  return (
    <>
      <Card title="Result" tools={tools} same={`CONSISTENCY ${statement.consistency}; ${statement.trace ? "TRACING ON; " : ""}${cut(statement.text, 200)};`}>
        {(shown ? page.warnings : result.warnings)?.map((w) => <p class="warning">{cut(w, 2000)}</p>)}
        {described ? <Code text={page.rows.map((row) => textOf(row.at(-1))).join("\n\n")} /> : page.columns.length > 0 && <Rows page={page} rows={rows} />}
      </Card>
      {page.trace && <Trace key={page.trace} id={page.trace} />}
    </>
  );
}

export function QueryView({ shown, handed }: { shown: boolean; handed?: Handed }): VNode {
  const container = useRef<HTMLDivElement>(null);
  const editor = useRef<PrismEditor>(null);
  const taken = useRef(handed);
  const [mode, setMode] = useKept<Mode>("mode", { consistency: "ONE", trace: false });
  const [keyspace, setKeyspace] = useKept("keyspace", "");
  const [{ result, note }, setAnswer] = useState<Pick<Outcome, "result" | "note">>({});
  const [changes, setChanges] = useState(0);
  const [error, setError] = useState<string>();
  const [running, setRunning] = useState<AbortController>();

  const start = (work: Work): void => {
    if (running) return;
    const control = new AbortController();
    setRunning(control);
    setError(undefined);
    work(control.signal).catch((e) => setError(messageOf(e))).finally(() => setRunning(undefined));
  };
  const runNow = (order: Order): void => start((signal) => {
    const outcome: Outcome = { mode: { ...mode } };
    setAnswer({});
    return run(editor.current!, order, outcome, signal).finally(() => {
      setAnswer(outcome);
      if (outcome.mode.consistency !== mode.consistency || outcome.mode.trace !== mode.trace) setMode(outcome.mode);
      setKeyspace(outcome.keyspace ?? keyspace);
      if (outcome.changedSchema) setChanges((n) => n + 1);
    });
  });
  useEffect(() => {
    if (!shown) return;
    if (!editor.current) (editor.current = openEditor(container.current!, draft())).on("update", keepDraft);
    editor.current.textarea.focus();
    if (!handed || handed === taken.current) return;
    replace(editor.current, (taken.current = handed).text);
    if (handed.run) runNow({});
  }, [shown, handed]);
  const onKey = (e: KeyboardEvent): void => {
    if (e.key !== "Enter" || !(e.ctrlKey || e.metaKey || e.altKey)) return;
    e.preventDefault();
    e.stopPropagation();
    editor.current?.textarea.blur(); // closes the list of completions
    editor.current?.textarea.focus();
    runNow({ all: e.altKey, prefix: e.shiftKey ? "EXPLAIN " : "" });
  };
  const past = shown ? history() : [];
  return (
    <div class="workbench" hidden={!shown}>
      <div class="stack">
        <div class="card" onKeyDownCapture={onKey}>
          <div ref={container} class="editor" />
          <div class="tools">
            <button class="primary" title="The selection, or all statements: Alt+Enter" aria-disabled={!!running} onClick={() => runNow({ all: true })}>Run</button>
            <button title="Ctrl+Enter" aria-disabled={!!running} onClick={() => runNow({})}>Run at cursor</button>
            <button title="Ctrl+Shift+Enter" aria-disabled={!!running} onClick={() => runNow({ prefix: "EXPLAIN " })}>Explain</button>
            <label>
              Consistency{" "}
              <select value={mode.consistency} onChange={(e) => setMode({ ...mode, consistency: e.currentTarget.value })}>{levels.map((l) => <option>{l}</option>)}</select>
            </label>
            <label><input type="checkbox" checked={mode.trace} onChange={(e) => setMode({ ...mode, trace: e.currentTarget.checked })} /> Trace</label>
            {running && <button onClick={() => running.abort()}>Stop</button>}
            <span class="faint hint">{keyspace && `Keyspace ${keyspace} · `}Ctrl+Enter runs at cursor · Ctrl+Space completes</span>
          </div>
          <Problem text={error} />
          {note && <p class="note faint" role="status">{note}</p>}
        </div>
        {result && <ResultCard result={result} setResult={(result) => setAnswer({ result })} start={start} />}
        {past.length > 0 && (
          <details class="card history">
            <summary>History</summary>
            {past.map((text) => <button onClick={() => insertText(editor.current!, text, 0, editor.current!.value.length)}>{cut(text, 300)}</button>)}
          </details>
        )}
      </div>
      {shown && <Tree changes={changes} insert={(name) => insertText(editor.current!, name)} />}
    </div>
  );
}
