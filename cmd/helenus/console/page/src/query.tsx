import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { PrismEditor } from "prism-code-editor";
import { insertText } from "prism-code-editor/utils";
import { type Page, query, Refusal, type Statement } from "./api";
import { placeOf, statements } from "./cql";
import { openEditor, underline } from "./editor";
import { count, cut, messageOf, number } from "./format";
import { history, remember } from "./history";
import { Card, Problem } from "./parts";
import { Rows } from "./rows";
import { save } from "./save";
import { Trace } from "./trace";

const pageRows = 100;
const levels = "ONE TWO THREE QUORUM ALL LOCAL_ONE LOCAL_QUORUM EACH_QUORUM SERIAL LOCAL_SERIAL ANY".split(" ");

/** Result is the answer to the last statement of a run. warnings are those of all its statements. */
interface Result { statement: Statement; pages: Page[]; shown: number; ran: number; took: number; warnings: string[] }

/** Work is something that the button Stop can end. */
type Work = (signal: AbortSignal) => Promise<void>;

/** runAll runs the editor's selection, or all of its text, until a statement fails. That one is marked. */
async function runAll(editor: PrismEditor, prefix: string, how: Omit<Statement, "text">, signal: AbortSignal, done: (r: Result) => void): Promise<void> {
  const { value } = editor;
  const [start, end] = editor.getSelection();
  const [offset, text] = start < end ? [start, value.slice(start, end)] : [0, value];
  const pieces = statements(text);
  if (pieces.length === 0) throw new Error("There is no statement to run.");
  remember(text);
  underline(editor);
  const warnings = new Set<string>();
  const began = performance.now();
  for (const [i, piece] of pieces.entries()) {
    const added = /^explain\b/i.test(piece.text) ? "" : prefix;
    const statement = { ...how, text: added + piece.text };
    try {
      const page = await query(statement, signal);
      page.warnings?.forEach((w) => warnings.add(w));
      done({ statement, pages: [page], shown: 0, ran: i + 1, took: performance.now() - began, warnings: [...warnings] });
    } catch (e) {
      if (!(e instanceof Refusal && e.kind === "statement")) throw e;
      const place = placeOf(statement.text, e.message);
      const inEditor = (at: number): number => offset + piece.start + Math.max(at - added.length, 0);
      if (editor.value === value) underline(editor, { start: inEditor(place.start), end: inEditor(place.end) });
      const lines = value.slice(0, inEditor(place.start)).split("\n");
      throw new Error(`Line ${lines.length}, column ${lines.at(-1)!.length + 1}: ${e.message.replace(/^line \d+:-?\d+ /, "")}`, { cause: e });
    }
  }
}

function ResultCard({ result, setResult, start }: { result: Result; setResult: (r: Result) => void; start: (work: Work) => void }): VNode {
  const { statement, pages, shown, ran, took } = result;
  const page = pages[shown]!;
  const before = pages.slice(0, shown).reduce((sum, p) => sum + p.rows.length, 0);
  const paged = pages[0]!.next !== undefined;
  const turn = (to: number): void => start(async (signal) => {
    if (to < 0 || (to === pages.length && !page.next)) return;
    const more = to < pages.length ? [] : [await query({ ...statement, page: page.next }, signal)];
    setResult({ ...result, pages: [...pages, ...more], shown: to });
  });
  let summary = page.columns.length ? count(page.rows.length, "row") : "Done";
  if (paged) summary = page.rows.length ? `Rows ${number(before + 1)} to ${number(before + page.rows.length)}` : "No more rows";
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
        {page.columns.length > 0 && <Rows page={page} />}
      </Card>
      {page.trace && <Trace key={page.trace} id={page.trace} />}
    </>
  );
}

export function QueryView({ shown }: { shown: boolean }): VNode {
  const container = useRef<HTMLDivElement>(null);
  const editor = useRef<PrismEditor>(null);
  const [consistency, setConsistency] = useState("ONE");
  const [trace, setTrace] = useState(false);
  const [keyspace, setKeyspace] = useState("");
  const [result, setResult] = useState<Result>();
  const [error, setError] = useState<string>();
  const [running, setRunning] = useState<AbortController>();
  useEffect(() => {
    if (shown) (editor.current ??= openEditor(container.current!)).textarea.focus();
  }, [shown]);

  const start = (work: Work): void => {
    if (running) return;
    const control = new AbortController();
    setRunning(control);
    setError(undefined);
    work(control.signal).catch((e) => setError(messageOf(e))).finally(() => setRunning(undefined));
  };
  const run = (prefix: string): void => start(async (signal) => {
    let last: Result | undefined;
    setResult(undefined);
    await runAll(editor.current!, prefix, { consistency, trace, rows: pageRows }, signal, (r) => setKeyspace((last = r).pages[0]!.keyspace)).finally(() => setResult(last));
  });
  const onKey = (e: KeyboardEvent): void => {
    if (e.key !== "Enter" || !(e.ctrlKey || e.metaKey)) return;
    e.preventDefault();
    e.stopPropagation();
    editor.current?.textarea.blur(); // closes the list of completions
    editor.current?.textarea.focus();
    run(e.shiftKey ? "EXPLAIN " : "");
  };
  const past = shown ? history() : [];
  return (
    <div class="stack" hidden={!shown}>
      <div class="card" onKeyDownCapture={onKey}>
        <div ref={container} class="editor" />
        <div class="tools">
          <button class="primary" title="Ctrl+Enter" aria-disabled={!!running} onClick={() => run("")}>Run</button>
          <button title="Ctrl+Shift+Enter" aria-disabled={!!running} onClick={() => run("EXPLAIN ")}>Explain</button>
          <label>Consistency <select value={consistency} onChange={(e) => setConsistency(e.currentTarget.value)}>{levels.map((l) => <option>{l}</option>)}</select></label>
          <label><input type="checkbox" checked={trace} onChange={(e) => setTrace(e.currentTarget.checked)} /> Trace</label>
          {running && <button onClick={() => running.abort()}>Stop</button>}
          <span class="faint hint">{keyspace && `Keyspace ${keyspace} · `}Ctrl+Enter runs · Ctrl+Space completes</span>
        </div>
        <Problem text={error} />
      </div>
      {result && <ResultCard result={result} setResult={setResult} start={start} />}
      {past.length > 0 && (
        <details class="card history">
          <summary>History</summary>
          {past.map((text) => <button onClick={() => insertText(editor.current!, text, 0, editor.current!.value.length)}>{cut(text, 300)}</button>)}
        </details>
      )}
    </div>
  );
}
