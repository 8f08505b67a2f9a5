import type { VNode } from "preact";
import { createEditor, type PrismEditor } from "prism-code-editor";
import { autoComplete, type CompletionSource, registerCompletions } from "prism-code-editor/autocomplete";
import { cursorPosition } from "prism-code-editor/cursor";
import { languages, tokenizeText } from "prism-code-editor/prism";
import "prism-code-editor/layout.css";
import "prism-code-editor/autocomplete.css";
import { inSession } from "./api";
import { grammar, type Span, statementAt, statements, tokens } from "./cql";

languages.cql = grammar;

/** The node completes so many characters on each side of the cursor. */
const maxCompleted = 1300;
/** In a longer text, finding the statement at the cursor would slow down each key. */
const maxShaded = 50_000;

/** Code shows CQL in the editor's colours. */
export function Code({ text }: { text: string }): VNode {
  const parts = tokenizeText(text, grammar).map((t) => (typeof t === "string" ? t : <span class={`token ${t.type}`}>{t.content as string}</span>));
  return <pre>{parts}</pre>;
}

/** completions asks the node once for each word what may stand there. The editor filters that as the word grows. */
function completions(): CompletionSource {
  let known = { place: "", choices: [] as string[] };
  return ({ before, explicit }, editor) => {
    const current = statements(`${before} x`).at(-1);
    const last = [...tokens(`${before}_`)].at(-1);
    if (!current || !last || last.end <= before.length || /^['$\d]/.test(last.text)) return; // in a comment or a literal
    const from = last.start;
    const lead = before.slice(Math.min(current.start, from), from);
    if (lead.length > maxCompleted || (!explicit && from === before.length && !lead.endsWith("."))) return;
    const after = editor.value.slice(before.length, before.length + maxCompleted).replace(/^\w+/, "").split(";")[0];
    const place = JSON.stringify([lead, after]);
    if (place !== known.place) {
      const asked = (known = { place, choices: [] as string[] });
      inSession<string[]>("complete", { before: lead, after }).then((choices) => {
        asked.choices = choices;
        if (known === asked && editor.focused && editor.value.startsWith(before)) editor.extensions.autoComplete?.startQuery(explicit);
      }, () => {}); // running the statement tells what is wrong
    }
    // A word that is complete gets no list, so that Enter begins a new line.
    const word = before.slice(from).toLowerCase();
    if (!explicit && known.choices.some((c) => c.trimEnd().toLowerCase() === word)) return;
    return { from, options: known.choices.map((c) => ({ label: c.trimEnd(), insert: c })) };
  };
}

export function openEditor(container: HTMLElement, value: string): PrismEditor {
  registerCompletions(["cql"], { sources: [completions()] });
  const filter = (typed: string, option: string): [number, number[]] | undefined =>
    option.toLowerCase().startsWith(typed.toLowerCase()) ? [0, [0, typed.length]] : undefined;
  const editor = createEditor(container, { language: "cql", value, wordWrap: true }, cursorPosition(), autoComplete({ filter }));
  editor.textarea.ariaLabel = "Statements";
  editor.textarea.placeholder = "Type a statement here, and press Ctrl+Enter to run it";
  editor.on("update", () => mark(editor, "wrong"));
  editor.on("selectionChange", ([start, end], text) => {
    const several = start === end && text.length <= maxShaded && statements(text).length > 1;
    mark(editor, "current", several ? statementAt(text, start) : undefined);
  });
  return editor;
}

/** mark shows a part of the editor's text as wrong, or as the statement at the cursor. Without a span it removes that mark. */
export function mark(editor: PrismEditor, as: "wrong" | "current", span?: Span): void {
  if (!("highlights" in CSS)) return;
  CSS.highlights.delete(as);
  if (!span) return;
  const range = new Range();
  let at = 0;
  for (const line of [...editor.lines].slice(1)) { // the first holds the overlays
    const texts = document.createTreeWalker(line, NodeFilter.SHOW_TEXT);
    for (let node; (node = texts.nextNode() as Text | null); at += node.length) {
      if (at <= span.start && span.start < at + node.length) range.setStart(node, span.start - at);
      if (at < span.end && span.end <= at + node.length) range.setEnd(node, span.end - at);
    }
  }
  CSS.highlights.set(as, new Highlight(range));
}
