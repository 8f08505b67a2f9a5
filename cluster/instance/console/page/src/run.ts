// Runs statements of the editor, and the two commands of cqlsh that the page takes.
import type { PrismEditor } from "prism-code-editor";
import { type Cell, type Page, query, queryWhole, Refusal, type Statement } from "./api";
import { isCommand, placeOf, quotesText, type Span, statementAt, statements, tokens } from "./cql";
import { mark } from "./editor";
import { remember } from "./history";

/** A page shows so many rows. One more is read, because a full answer does not tell whether a row follows. */
export const pageRows = 100;

export const levels = "ONE TWO THREE QUORUM ALL LOCAL_ONE LOCAL_QUORUM EACH_QUORUM SERIAL LOCAL_SERIAL ANY".split(" ");

/** Mode is what the controls beside the editor show, and what the commands set. */
export interface Mode { consistency: string; trace: boolean }

/** Result is the answer to the last statement of a run. warnings are those of all its statements. */
export interface Result { statement: Statement; pages: Page[]; shown: number; ran: number; took: number; warnings: string[] }

/** Outcome is what a run has done so far. note is the answer to a command that came last. */
export interface Outcome { mode: Mode; result?: Result; note?: string; keyspace?: string; changedSchema?: boolean }

/** Order says what to run if nothing is selected. prefix is put before each statement. */
export interface Order { all?: boolean; prefix?: string }

/** rowsShown returns the rows that a result shows, and the number of rows before and after them that it has read. */
export function rowsShown({ pages, shown }: Result): { rows: Cell[][]; before: number; after: number } {
  let [before, end, read] = [0, 0, 0];
  for (const page of pages.slice(0, shown + 1)) {
    read += page.rows.length;
    [before, end] = [end, page.next ? Math.min(read, end + pageRows) : read];
  }
  return { rows: pages.flatMap((p) => p.rows).slice(before, end), before, after: read - end };
}

/** obey carries out CONSISTENCY or TRACING, and returns its answer. */
function obey(command: string, mode: Mode): string {
  const [name, value, ...rest] = [...tokens(command)].map((t) => t.text.toUpperCase());
  const choices = name === "TRACING" ? ["ON", "OFF"] : levels;
  if (rest.length > 0 || (value && !choices.includes(value))) throw new Refusal("statement", `${name} takes one of ${choices.join(", ")}.`);
  if (name === "TRACING") {
    if (value) mode.trace = value === "ON";
    return `Tracing is ${mode.trace ? "on" : "off"}.`;
  }
  mode.consistency = value ?? mode.consistency;
  return `The consistency level is ${mode.consistency}.`;
}

function chosenPart(editor: PrismEditor, all?: boolean): Span {
  const [start, end] = editor.getSelection();
  if (start < end) return { start, end };
  return all ? { start: 0, end: editor.value.length } : (statementAt(editor.value, start) ?? { start, end });
}

/** run runs statements until one fails, and marks that one. It records its progress in outcome. */
export async function run(editor: PrismEditor, { all, prefix = "" }: Order, outcome: Outcome, signal: AbortSignal): Promise<void> {
  const { value } = editor;
  const part = chosenPart(editor, all);
  const text = value.slice(part.start, part.end);
  const pieces = statements(text);
  if (pieces.length === 0) throw new Error("There is no statement to run.");
  remember(text);
  mark(editor, "wrong");
  const warnings = new Set<string>();
  const began = performance.now();
  for (const piece of pieces) {
    const added = isCommand(piece.text) || /^explain\b/i.test(piece.text) ? "" : prefix;
    const statement = { ...outcome.mode, rows: pageRows + 1, text: added + piece.text };
    try {
      outcome.note = undefined;
      if (isCommand(piece.text)) {
        outcome.note = obey(piece.text, outcome.mode);
        continue;
      }
      outcome.changedSchema ||= /^(?:create|alter|drop)\b/i.test(statement.text);
      const page = await (/^desc/i.test(statement.text) ? queryWhole : query)(statement, signal);
      page.warnings?.forEach((w) => warnings.add(w));
      outcome.keyspace = page.keyspace;
      outcome.result = { statement, pages: [page], shown: 0, ran: (outcome.result?.ran ?? 0) + 1, took: performance.now() - began, warnings: [...warnings] };
    } catch (e) {
      if (!(e instanceof Refusal && e.kind === "statement")) throw e;
      const place = placeOf(statement.text, e.message);
      const inEditor = (at: number): number => part.start + piece.start + Math.max(at - added.length, 0);
      if (editor.value === value) mark(editor, "wrong", { start: inEditor(place.start), end: inEditor(place.end) });
      const lines = value.slice(0, inEditor(place.start)).split("\n");
      const reason = e.message.replace(/^line \d+:-?\d+ /, "");
      const hint = reason !== e.message && quotesText(statement.text, place) ? "\nA text needs single quotes, as in 'tools'. Double quotes are for names." : "";
      throw new Error(`Line ${lines.length}, column ${lines.at(-1)!.length + 1}: ${reason}${hint}`, { cause: e });
    }
  }
}
