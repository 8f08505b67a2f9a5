// The page's address holds the range of time, the selection and the chosen node or statement, so that a link shows the same to a colleague.

/** Span is a range of time, in milliseconds since 1970. */
export type Span = [from: number, to: number];

const minute = 60_000;

/** The ranges that end now, with their lengths. */
export const lengths = new Map([["10m", 10 * minute], ["1h", 60 * minute], ["6h", 360 * minute], ["24h", 1440 * minute], ["7d", 10_080 * minute], ["14d", 20_160 * minute]]);

/** live is the range that also shows the vitals of every two seconds. */
export const live = "10m";

export interface Place { range: string | Span; selected?: Span; node?: string; lines?: string; statement?: string }

function spanOf(text: string | null): Span | undefined {
  const [from = NaN, to = NaN] = (text ?? "").split("/").map(Date.parse);
  return from > 0 && from < to ? [from, to] : undefined;
}

export function placeOf(hash: string): Place {
  const given = new URLSearchParams(hash.split("?")[1]);
  const range = given.get("range") ?? "";
  const [node, lines, statement] = ["node", "lines", "statement"].map((name) => given.get(name) ?? undefined);
  return { range: spanOf(range) ?? (lengths.has(range) ? range : live), selected: spanOf(given.get("selected")), node, lines, statement };
}

/** link returns the address of a view at a place. */
export function link(view: string, place: Place): string {
  const text = (v: string | Span): string => (typeof v === "string" ? encodeURIComponent(v) : v.map((t) => new Date(t).toISOString().replace(".000", "")).join("/"));
  const given = (["range", "selected", "node", "lines", "statement"] as const).flatMap((name) => (place[name] && place[name] !== live ? `${name}=${text(place[name])}` : []));
  return `#${view.toLowerCase()}${given.length ? "?" : ""}${given.join("&")}`;
}

/** go changes the place, and stays in the view. */
export function go(change: Partial<Place>): void {
  location.hash = link(location.hash.slice(1).split("?")[0]!, { ...placeOf(location.hash), ...change });
}

/** asked returns a range as the node takes it. The node counts back from its own clock, which the browser's may not match. */
export function asked(range: string | Span): { from: number; to?: number } {
  return typeof range === "string" ? { from: -lengths.get(range)! } : { from: range[0], to: range[1] };
}

/** refreshTime returns how often the answers for a range are fetched again. */
export function refreshTime(range: string | Span): number {
  return typeof range === "string" ? Math.min(lengths.get(range)! / 120, minute) : minute;
}
