import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { call, lookUp, query, type Size } from "./api";
import { ident } from "./cql";
import { Code } from "./editor";
import { bytes, count, cut } from "./format";
import { Card, Problem, Table, useAnswer } from "./parts";
import { Rows } from "./rows";

/** Item is something in the schema. Its id is what follows DESCRIBE. */
interface Item { kind: string; keyspace: string; name: string; id: string }

const sources = [
  ["keyspace", "keyspace_name", "system_schema.keyspaces"],
  ["keyspace", "keyspace_name", "system_virtual_schema.keyspaces"],
  ["table", "table_name", "system_schema.tables"],
  ["table", "table_name", "system_virtual_schema.tables"],
  ["materialized view", "view_name", "system_schema.views"],
  ["index", "index_name", "system_schema.indexes"],
  ["type", "type_name", "system_schema.types"],
  ["function", "function_name", "system_schema.functions"],
  ["aggregate", "aggregate_name", "system_schema.aggregates"],
] as const;

const firstRows = 20;
const largestTables = 20;

const isSystem = (keyspace: string): boolean => /^system(?:_(?:auth|distributed|schema|traces|views|virtual_schema))?$/.test(keyspace);
const pathOf = (keyspace: string, name: string): string => `${ident(keyspace)}.${ident(name)}`;

async function listItems(): Promise<Item[]> {
  const items = new Map<string, Item>(); // functions may share a name
  for (const [kind, column, table] of sources) {
    for (const [keyspace = "", name = ""] of await lookUp(`SELECT keyspace_name, ${column} FROM ${table}`)) {
      const id = `${kind.toUpperCase()} ${kind === "keyspace" ? ident(name) : pathOf(keyspace, name)}`;
      items.set(id, { kind, keyspace, name, id });
    }
  }
  return [...items.values()].sort((a, b) => Number(isSystem(a.keyspace)) - Number(isSystem(b.keyspace)) || a.keyspace.localeCompare(b.keyspace));
}

function Sizes({ item }: { item: Item }): VNode {
  const whole = item.kind === "keyspace";
  const { value, error } = useAnswer(() => call<Size[]>("sizes", { keyspace: item.keyspace }), []);
  const sizes = value?.filter((s) => whole || s.table === item.name).sort((a, b) => b.disk + b.memtable - a.disk - a.memtable);
  return (
    <Card title="Size on this node" same={`nodetool tablestats ${item.keyspace}${whole ? "" : `.${item.name}`}`}>
      <Problem text={error} />
      {sizes && (
        <Table heads={["Table", "#On disk", "#SSTables", "#Memtable"]} none="Nothing is stored."
          rows={sizes.slice(0, largestTables).map((s) => [s.table, bytes(s.disk), s.sstables, bytes(s.memtable)])} />
      )}
      {sizes && sizes.length > largestTables && (
        <p class="faint">These are the largest of {count(sizes.length, "table")}, which have {bytes(sizes.reduce((sum, s) => sum + s.disk, 0))} on disk.</p>
      )}
    </Card>
  );
}

function FirstRows({ item }: { item: Item }): VNode {
  const text = `SELECT * FROM ${pathOf(item.keyspace, item.name)} LIMIT ${firstRows};`;
  const { value: page, error } = useAnswer(() => query({ text, rows: firstRows }), []);
  return (
    <Card title="First rows" same={text}>
      <Problem text={error} />
      {page && <Rows page={page} />}
      {page?.rows.length === 0 && <p class="faint">There are no rows.</p>}
    </Card>
  );
}

function Details({ item }: { item: Item }): VNode {
  const text = `DESCRIBE ${item.kind === "keyspace" ? "ONLY " : ""}${item.id};`;
  const { value, error } = useAnswer(() => lookUp(text), []);
  const hasRows = item.kind === "table" || item.kind === "materialized view";
  return (
    <div class="stack">
      {hasRows && <><FirstRows item={item} /><Sizes item={item} /></>}
      <Card title={`CQL of ${item.kind} ${cut(item.name, 100)}`} same={cut(text, 300)}>
        <Problem text={error} />
        {value && <Code text={value.map((row) => row.at(-1)).join("\n\n")} />}
      </Card>
      {item.kind === "keyspace" && <Sizes item={item} />}
    </div>
  );
}

export function SchemaView(): VNode {
  const { value: items, error } = useAnswer(listItems, []);
  const [filter, setFilter] = useState("");
  const [withSystem, setWithSystem] = useState<boolean>();
  const [chosen, setChosen] = useState<string>();
  const system = withSystem ?? items?.every((i) => isSystem(i.keyspace)) ?? false;
  const listed = useMemo(
    () => items?.filter((i) => (system || !isSystem(i.keyspace)) && `${i.keyspace}.${i.name}`.toLowerCase().includes(filter.toLowerCase())) ?? [],
    [items, filter, system],
  );
  const item = listed.find((i) => i.id === chosen) ?? listed.find((i) => i.kind === "table") ?? listed[0];
  // The details wait a moment, so that a held arrow key reads no tables.
  const [shown, setShown] = useState<Item>();
  useEffect(() => {
    const timer = setTimeout(() => setShown(item), 150);
    return () => clearTimeout(timer);
  }, [item]);
  if (!items) return <Problem text={error} />;
  return (
    <div class="schema">
      <div class="card browser">
        <input type="search" placeholder="Filter" aria-label="Filter" value={filter} onInput={(e) => setFilter(e.currentTarget.value)} />
        <select size={8} aria-label="Keyspaces and what is in them" value={item?.id} onChange={(e) => setChosen(e.currentTarget.value)}>
          {listed.map((i) => (
            <option key={i.id} value={i.id} class={i.kind === "keyspace" ? "keyspace" : undefined}>
              {filter && i.kind !== "keyspace" && `${i.keyspace}.`}{cut(i.name, 100)}{i.kind !== "table" && i.kind !== "keyspace" && ` (${i.kind})`}
            </option>
          ))}
        </select>
        <label><input type="checkbox" checked={system} onChange={(e) => setWithSystem(e.currentTarget.checked)} /> System keyspaces</label>
      </div>
      {shown ? <Details key={shown.id} item={shown} /> : !item && <p class="faint">No name matches the filter.</p>}
    </div>
  );
}
