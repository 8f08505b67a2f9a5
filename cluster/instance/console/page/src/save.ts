import { type Cell, type Column, maxPageRows, type Page, query, type Statement } from "./api";

/** The browser holds a file in memory until it is whole. */
const maxLength = 256 << 20;
/** The node holds a page in memory several times, so wide rows come in pages of about this length. */
const pageLength = 1 << 20;

/** field quotes a cell. A spreadsheet would run one that begins like a formula, so that gets an apostrophe. */
function field(cell: Cell): string {
  if (cell === null) return "";
  const text = typeof cell === "string" ? cell : cell[0];
  if (typeof cell !== "string" && /^-?\d[\d.]*(?:E[+-]?\d+)?$/i.test(text)) return text;
  return `"${/^\s*[=+\-@＝＋－＠]|^[\t\r\n]/.test(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;
}

interface Format { head: (columns: Column[]) => string; row: (columns: Column[], row: Cell[]) => string; between: string; tail: string }

const formats = {
  // The byte order mark tells spreadsheets that the file is UTF-8.
  csv: { head: (columns) => `\ufeff${columns.map((c) => field(c.name)).join()}\r\n`, row: (_, row) => `${row.map(field).join()}\r\n`, between: "", tail: "" },
  json: {
    head: () => "[",
    row: (columns, row) => `\n{${row.map((cell, i) => `${JSON.stringify(columns[i]?.name)}: ${Array.isArray(cell) ? cell[1] : JSON.stringify(cell)}`).join(", ")}}`,
    between: ",",
    tail: "\n]\n",
  },
} satisfies Record<string, Format>;

/** save downloads the pages that were read and all that follow. It does not run the statement again. */
export async function save(kind: keyof typeof formats, statement: Statement, pages: Page[], signal: AbortSignal): Promise<void> {
  const format: Format = formats[kind];
  const parts: string[] = [];
  let length = 0;
  const add = (page: Page): string | undefined => {
    for (const row of page.rows) {
      const text = (parts.length ? format.between : "") + format.row(page.columns, row);
      parts.push(text);
      length += text.length;
    }
    if (length > maxLength) throw new Error("The result is larger than 256 MiB. Use COPY TO in cqlsh.");
    return page.next;
  };
  let next = pages.map(add).at(-1);
  while (next) {
    const rows = Math.min(Math.ceil((pageLength * (parts.length + 1)) / (length + 1)), maxPageRows);
    next = add(await query({ ...statement, rows, page: next, trace: false }, signal));
  }
  const link = document.createElement("a");
  link.download = `result.${kind}`;
  link.href = URL.createObjectURL(new Blob([format.head(pages[0]!.columns), ...parts, format.tail]));
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
