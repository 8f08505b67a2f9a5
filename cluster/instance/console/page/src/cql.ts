// What the page knows of CQL's text. The grammar is the server's business.

const comment = /(?:--|\/\/).*|\/\*[^]*?(?:\*\/|$)/g;
const string = /'[^']*(?:''[^']*)*'?|\$\$[^]*?(?:\$\$|$)/g;
const quoted = /"[^"]*(?:""[^"]*)*"?/g;

/** grammar colours the editor. */
export const grammar = {
  comment,
  string,
  name: quoted,
  number: /\b(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|0x[\da-f]*|\d+(?:\.\d+)?(?:e[+-]?\d+)?|true|false|null|nan|infinity)\b/i,
  keyword: new RegExp(`\\b(?:${(
    "add aggregate all allow alter analyze and ann apply as asc batch begin between by called clustering commit consistency contains create custom delete desc describe distinct " +
    "drop end exists explain filtering from function grant group if in index input insert into is json key keyspace keyspaces language let like limit login masked " +
    "materialized modify not of on or order partition password per permissions primary rename replace returns revoke role roles schema select set static " +
    "superuser table tables then to token tracing transaction truncate ttl type unlogged update use using values view where with"
  ).replaceAll(" ", "|")})\\b`, "i"),
  type: /\b(?:ascii|bigint|blob|boolean|counter|date|decimal|double|duration|float|frozen|inet|int|list|map|smallint|text|time(?:stamp|uuid)?|tinyint|tuple|uuid|varchar|varint|vector)\b/i,
};

/** Span is text[start:end]. */
export interface Span { start: number; end: number }

export interface Piece extends Span { text: string }

/** tokens yields the words, literals and marks of a text, without its comments. */
export function* tokens(text: string): Generator<Piece> {
  for (const m of text.matchAll(new RegExp(`(${comment.source})|${string.source}|${quoted.source}|\\w+|\\S`, "gu"))) {
    if (m[1] === undefined) yield { text: m[0], start: m.index, end: m.index + m[0].length };
  }
}

/** isCommand reports whether a statement is one of the commands of cqlsh that the page takes. */
export const isCommand = (statement: string): boolean => /^(?:consistency|tracing)\b/i.test(statement);

/** statements cuts a text at the semicolons outside of batches and transactions. The pieces lack them. A command also ends with its line. */
export function statements(text: string): Piece[] {
  const spans: Span[] = [];
  let open: Span | undefined;
  let block: "batch" | "transaction" | undefined;
  let command = false;
  let last = "";
  for (const t of tokens(text)) {
    const word = t.text.toLowerCase();
    if (open && command && text.slice(open.end, t.start).includes("\n")) open = undefined;
    if (word === ";" && !block) {
      open = undefined;
    } else if (open) {
      open.end = t.end;
      if (word === "transaction" && last === "begin") block = "transaction";
      else if (block === "batch" ? word === "apply" : word === "transaction" && (last === "commit" || last === "apply")) block = undefined;
    } else {
      spans.push((open = { start: t.start, end: t.end }));
      block = word === "begin" ? "batch" : undefined;
      command = isCommand(word);
    }
    last = word;
  }
  return spans.map((s) => ({ ...s, text: text.slice(s.start, s.end) }));
}

/** statementAt returns the statement around a place or on its line. On an empty line, that is the statement before it. */
export function statementAt(text: string, at: number): Piece | undefined {
  const all = statements(text);
  const after = all.find((s) => s.start > at);
  const before = all.filter((s) => s.start <= at).at(-1);
  const oneLine = (from: number, to: number): boolean => !text.slice(from, to).includes("\n");
  return before && (oneLine(before.end, at) || !after || !oneLine(at, after.start)) ? before : after;
}

/** placeOf returns the part of a statement that an error is about. That is all of it if the message does not tell. */
export function placeOf(statement: string, message: string): Span {
  const all = [...tokens(statement)];
  const [, line, column] = /^line (\d+):(-?\d+) /.exec(message)?.map(Number) ?? [];
  if (line !== undefined && column !== undefined) {
    const at = line === 0 ? Infinity : statement.split("\n", line - 1).reduce((sum, l) => sum + l.length + 1, column);
    return all.find((t) => t.end > at) ?? all.at(-1) ?? { start: 0, end: 0 };
  }
  const name = /(?:[Uu]ndefined column name|^[Tt]able|^[Kk]eyspace|[Uu]nknown (?:function|identifier|type)) '?("(?:[^"]|"")+"|[\w.]+)/.exec(message)?.[1]?.split(".").at(-1);
  const named = all.find((t) => t.text === name || t.text === `"${name}"` || t.text.toLowerCase() === name);
  return named ?? { start: 0, end: statement.length };
}

/** quotesText reports whether a name in double quotes stands where a value belongs, at the place of a syntax error or just before it. */
export function quotesText(statement: string, place: Span): boolean {
  const upTo = [...tokens(statement)].filter((t) => t.start <= place.start).map((t) => t.text);
  const inList = upTo.some((text) => /^(?:values|in|=)$/i.test(text));
  const opensValue = (text = ""): boolean => /^(?:[=<>[{:]|like|contains)$/i.test(text) || (inList && /^[(,]$/.test(text));
  return [-1, -2].some((i) => upTo.at(i)?.startsWith('"') && opensValue(upTo.at(i - 1)));
}

// Source: cql/ident.go.
const reserved = new Set((
  "add allow alter and apply asc authorize batch begin by columnfamily create delete desc describe drop entries execute from full grant if in index " +
  "infinity insert into is keyspace limit materialized modify nan norecursive not null of on or order primary rename revoke schema select set table to " +
  "token truncate unlogged update use using view where with"
).split(" "));

export const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`;

/** ident quotes a name where CQL needs that. */
export function ident(name: string): string {
  return /^[a-z][a-z\d_]*$/.test(name) && !reserved.has(name) ? name : `"${name.replaceAll('"', '""')}"`;
}
