import type { VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Cell, type Page, textOf } from "./api";
import { cut, number } from "./format";
import { Key } from "./parts";

/** A cell shows so many characters, and a brief one fewer, on one line. The rest is a click away. */
const shownLength = 200;
const briefLength = 40;

const numeric = /^(?:(?:big|small|tiny|var)?int|counter|decimal|double|float)$/;

function WholeValue({ name, text, close }: { name: string; text: string; close: () => void }): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => dialog.current?.showModal(), []);
  // A browser needs a minute to lay out a million characters of mixed scripts. Of pieces it lays out only the visible.
  const pieces = text.match(/[^]{1,4000}$|[^]{0,4000}\n|[^]{1,4000}/gu) ?? [];
  return (
    <dialog ref={dialog} class="card" aria-label="Whole value" onClose={close}>
      <header><h2>{cut(name, shownLength)}</h2><button onClick={() => dialog.current?.close()}>Close</button></header>
      <pre tabIndex={0}>{pieces.map((piece) => <span>{piece}</span>)}</pre>
    </dialog>
  );
}

/** Rows shows a page, or the given rows under its columns. keys holds the role of each column of the primary key. */
export function Rows({ page, rows = page.rows, brief, keys }: { page: Page; rows?: Cell[][]; brief?: boolean; keys?: Map<string, string> }): VNode {
  const length = brief ? briefLength : shownLength;
  const [whole, setWhole] = useState<{ name: string; text: string }>();
  const kinds = page.columns.map((c) => (numeric.test(c.type) ? "number" : undefined));
  const box = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => void (box.current!.scrollTop = 0), [page]);
  return (
    <>
      <div ref={box} class={brief ? "rows brief" : "rows"} tabIndex={0} role="region" aria-label="Rows">
        <table>
          <thead>
            <tr>
              {page.columns.map((c, i) => (
                <th class={kinds[i]}><span>{cut(c.name, length)}</span><small>{cut(c.type, length)}{keys?.has(c.name) && <> <Key role={keys.get(c.name)!} /></>}</small></th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr>
                {row.map((cell, i) => {
                  const text = textOf(cell);
                  return (
                    <td class={kinds[i]}>
                      {cell === null ? <i>null</i> : <span>{cut(text, length)}</span>}
                      {text.length > length && (
                        <button class="link" onClick={() => setWhole({ name: page.columns[i]!.name, text })}>All {number(text.length)} characters</button>
                      )}
                    </td>
                  );
                })}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {whole && <WholeValue {...whole} close={() => setWhole(undefined)} />}
    </>
  );
}
