// What is in the schema, as its system tables tell.
import { lookUp } from "./api";
import { ident, literal } from "./cql";

/** Item is something in the schema. Its id is what follows DESCRIBE. */
export interface Item { kind: string; keyspace: string; name: string; id: string; virtual: boolean }

/** TableColumn is a column of a table or a view. Its role is "" unless it is static or a part of the primary key. */
export interface TableColumn { name: string; type: string; role: string }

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

export const isSystem = (keyspace: string): boolean => /^system(?:_(?:auth|distributed|schema|traces|views|virtual_schema))?$/.test(keyspace);
export const hasRows = (item: Item): boolean => item.kind === "table" || item.kind === "materialized view";
export const pathOf = ({ keyspace, name }: { keyspace: string; name: string }): string => `${ident(keyspace)}.${ident(name)}`;

/** listItems returns each keyspace before what is in it, and the keyspaces of users first. */
export async function listItems(): Promise<Item[]> {
  const items = new Map<string, Item>(); // functions may share a name
  for (const [kind, column, table] of sources) {
    for (const [keyspace = "", name = ""] of await lookUp(`SELECT keyspace_name, ${column} FROM ${table}`)) {
      const id = `${kind.toUpperCase()} ${kind === "keyspace" ? ident(name) : pathOf({ keyspace, name })}`;
      items.set(id, { kind, keyspace, name, id, virtual: table.startsWith("system_virtual") });
    }
  }
  return [...items.values()].sort((a, b) => Number(isSystem(a.keyspace)) - Number(isSystem(b.keyspace)) || a.keyspace.localeCompare(b.keyspace));
}

/** listColumns returns the columns in the order of SELECT *. */
export async function listColumns({ keyspace, name, virtual }: Item): Promise<TableColumn[]> {
  const rows = await lookUp(`SELECT column_name, type, kind, position, clustering_order FROM system${virtual ? "_virtual" : ""}_schema.columns
    WHERE keyspace_name = ${literal(keyspace)} AND table_name = ${literal(name)}`);
  const kinds = { partition_key: "partition key", clustering: "clustering key", static: "static", regular: "" };
  return Object.entries(kinds).flatMap(([kind, role]) => rows.filter((row) => row[2] === kind).sort((a, b) => Number(a[3]) - Number(b[3]))
    .map(([name = "", type = "", , , order]) => ({ name, type, role: order === "desc" ? `${role}, descending` : role })));
}
