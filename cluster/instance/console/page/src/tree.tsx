import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";
import { hasRows, isSystem, type Item, listColumns, listItems, pathOf } from "./catalog";
import { ident } from "./cql";
import { cut } from "./format";
import { Key, Problem, useAnswer } from "./parts";

/** Props are those of the tree and of its tables. changes counts the times that the schema may have changed. */
interface Props { changes: number; insert: (name: string) => void }

/** With more tables of users than this, their keyspaces begin closed. */
const openTables = 40;

/** Branch draws its content only while it is open. */
function Branch({ name, opened, content }: { name: string; opened?: boolean; content: () => ComponentChildren }): VNode {
  const [open, setOpen] = useState(opened);
  return <details open={open} onToggle={(e) => setOpen(e.currentTarget.open)}><summary>{cut(name, 100)}</summary>{open && content()}</details>;
}

function Columns({ table, changes, insert }: Props & { table: Item }): VNode {
  const { value, error } = useAnswer(() => listColumns(table), [changes]);
  return (
    <ul>
      <Problem text={error} />
      <li><button class="link insert" title="Insert at the cursor" onClick={() => insert(pathOf(table))}>{cut(pathOf(table), 100)}</button></li>
      {value?.map((c) => (
        <li title={cut(`${c.name} ${c.type} ${c.role}`, 300)}>
          <button class="link" onClick={() => insert(ident(c.name))}>{cut(c.name, 100)}</button>
          {c.role && <> <Key role={c.role.split(" ")[0]!} /></>}<small class="faint">{cut(c.type, 100)}</small>
        </li>
      ))}
    </ul>
  );
}

/** Tree is the schema beside the editor. A click on a name inserts it. */
export function Tree({ changes, insert }: Props): VNode {
  const { value: items = [], error } = useAnswer(listItems, [changes]);
  const tables = items.filter(hasRows);
  const few = tables.filter((t) => !isSystem(t.keyspace)).length <= openTables;
  const tablesOf = (keyspace: string): VNode | VNode[] => {
    const own = tables.filter((t) => t.keyspace === keyspace);
    if (own.length === 0) return <ul><li class="faint">No tables</li></ul>;
    return own.map((t) => <Branch key={t.id} name={t.name} content={() => <Columns table={t} changes={changes} insert={insert} />} />);
  };
  return (
    <aside class="card tree" aria-label="Tables and columns">
      <Problem text={error} />
      <div>{items.filter((i) => i.kind === "keyspace").map((k) => <Branch key={k.id} name={k.name} opened={few && !isSystem(k.name)} content={() => tablesOf(k.name)} />)}</div>
    </aside>
  );
}
