import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { asViewer, call, type CompressionEstimate, lookUp, query, type Size } from "./api";
import { hasRows, isSystem, type Item, listColumns, listItems, pathOf, type TableColumn } from "./catalog";
import { Code } from "./editor";
import { bytes, count, cut, messageOf, number } from "./format";
import { type Answer, Card, Key, pollTime, Problem, Table, useAnswer, useKept } from "./parts";
import { Rows } from "./rows";

const firstRows = 20;
const largestTables = 20;

type OpenInQuery = (statement: string) => void;

function Sizes({ item }: { item: Item }): VNode {
  const whole = item.kind === "keyspace";
  const { value, error } = useAnswer(() => call<Size[]>("sizes", { keyspace: item.keyspace }), [], pollTime);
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

/** estimateRows compares the size of all of a table's files now with their size under each compressor. */
function estimateRows({ stored, other, compressors, class: chosen }: CompressionEstimate): string[][] {
  if (compressors.length === 0) return [];
  const sizes = (data: number): string[] => [bytes(data + other), `${Math.round((100 * (data + other)) / (stored + other))} %`, data < stored ? bytes(stored - data) : "–"];
  return [
    ["As it is now", ...sizes(stored), "–"],
    ...compressors.map((c) => [c.class + (c.class === chosen ? " (in use)" : ""), ...sizes(c.bytes), `${number(c.decode_micros)} µs`]),
  ];
}

/** Compression samples the table only on demand, because that takes a processor for a moment. */
function Compression({ item }: { item: Item }): VNode {
  const [{ value, error, busy }, setState] = useState<Answer<CompressionEstimate> & { busy?: boolean }>({});
  const estimate = (): void => {
    if (busy) return;
    setState({ value, busy: true });
    asViewer<CompressionEstimate>("compression", { keyspace: item.keyspace, table: item.name })
      .then((value) => setState({ value }), (e) => setState({ error: messageOf(e) }));
  };
  return (
    <Card title="Compression" same={`nodetool estimatecompression ${item.keyspace} ${item.name}`}
      tools={<button aria-disabled={busy} onClick={estimate}>{busy ? "Sampling …" : "Estimate"}</button>}>
      <Problem text={error} />
      {!value ? <p class="faint">A sample shows what each compressor would make of this table. It changes no data.</p> : (
        <Table heads={["Compressor", "#On disk", "#Of now", "#Saves", "#Decoding 16 KiB"]} none="The table has no data on this node." rows={estimateRows(value)} />
      )}
    </Card>
  );
}

function FirstRows({ item, columns }: { item: Item; columns?: TableColumn[] }): VNode {
  const text = `SELECT * FROM ${pathOf(item)} LIMIT ${firstRows};`;
  const { value: page, error } = useAnswer(() => query({ text, rows: firstRows }), []);
  return (
    <Card title="First rows" same={text}>
      <Problem text={error} />
      {page && <Rows page={page} brief keys={new Map(columns?.filter((c) => c.role).map((c) => [c.name, c.role]))} />}
      {page?.rows.length === 0 && <p class="faint">There are no rows.</p>}
    </Card>
  );
}

function Definition({ item }: { item: Item }): VNode {
  const text = `DESCRIBE ${item.kind === "keyspace" ? "ONLY " : ""}${item.id};`;
  const { value, error } = useAnswer(() => lookUp(text), []);
  return (
    <Card title={`CQL of ${item.kind} ${cut(item.name, 100)}`} same={cut(text, 300)}>
      <Problem text={error} />
      {value && <div class="definition" tabIndex={0}><Code text={value.map((row) => row.at(-1)).join("\n\n")} /></div>}
    </Card>
  );
}

function TableDetails({ item, openInQuery }: { item: Item; openInQuery: OpenInQuery }): VNode {
  const { value: columns, error } = useAnswer(() => listColumns(item), []);
  return (
    <div class="stack">
      <div class="pair table">
        <Card title={`Columns of ${cut(item.name, 100)}`} tools={<button class="primary" onClick={() => openInQuery(`SELECT * FROM ${pathOf(item)};`)}>Open in Query</button>}>
          <Problem text={error} />
          {columns && (
            <div class="definition" tabIndex={0}>
              <Table heads={["Name", "Type", "Role"]} none="The table is gone."
                rows={columns.map((c) => [<code>{cut(c.name, 100)}</code>, <code class="faint">{cut(c.type, 100)}</code>, c.role && <Key role={c.role} />])} />
            </div>
          )}
        </Card>
        <Definition item={item} />
      </div>
      <FirstRows item={item} columns={columns} />
      {!item.virtual && <Sizes item={item} />}
      {!item.virtual && <Compression item={item} />}
    </div>
  );
}

function Details({ item, openInQuery }: { item: Item; openInQuery: OpenInQuery }): VNode {
  if (hasRows(item)) return <TableDetails item={item} openInQuery={openInQuery} />;
  return <div class="stack"><Definition item={item} />{item.kind === "keyspace" && <Sizes item={item} />}</div>;
}

export function SchemaView({ openInQuery }: { openInQuery: OpenInQuery }): VNode {
  const { value: items, error } = useAnswer(listItems, []);
  const [filter, setFilter] = useKept("filter", "");
  const [withSystem, setWithSystem] = useKept<boolean | null>("system keyspaces", null);
  const [chosen, setChosen] = useKept("item", "");
  const system = withSystem ?? items?.every((i) => isSystem(i.keyspace)) ?? false;
  const listed = useMemo(
    () => items?.filter((i) => (system || !isSystem(i.keyspace)) && `${i.keyspace}.${i.name}`.toLowerCase().includes(filter.toLowerCase())) ?? [],
    [items, filter, system],
  );
  const gone = chosen && items?.every((i) => i.id !== chosen);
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
        {gone && <p class="warning" role="status">{cut(chosen, 200)} no longer exists.</p>}
      </div>
      {shown ? <Details key={shown.id} item={shown} openInQuery={openInQuery} /> : !item && <p class="faint">No name matches the filter.</p>}
    </div>
  );
}
