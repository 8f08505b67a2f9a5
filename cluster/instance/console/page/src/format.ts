export function bytes(n: number): string {
  const unit = Math.min(Math.floor(Math.log2(Math.max(n, 1)) / 10), 4);
  return `${Number((n / 1024 ** unit).toFixed(unit ? 2 : 0))} ${["bytes", "KiB", "MiB", "GiB", "TiB"][unit]}`;
}

/** load is bytes for the load of a node, which nodetool status gives in KiB or more. */
export function load(n: number): string {
  return n < 1024 ? `${Number((n / 1024).toFixed(2))} KiB` : bytes(n);
}

/** number keeps three digits of a small number, and the whole part of a large one. */
export function number(n: number): string {
  return n.toLocaleString("en", n < 100 ? { maximumSignificantDigits: 3 } : { maximumFractionDigits: 0 });
}

export function count(n: number, noun: string): string {
  return `${number(n)} ${noun}${n === 1 ? "" : "s"}`;
}

/** duration names a number of seconds in its largest fitting unit. */
export function duration(seconds: number): string {
  const [unit, length] = ([["days", 86_400], ["h", 3600], ["min", 60]] as const).find(([, length]) => seconds >= 2 * length) ?? ["s", 1];
  return `${Math.floor(seconds / length)} ${unit}`;
}

export function clock(ms: number): string {
  return new Date(ms).toLocaleTimeString("en-GB");
}

/** cut shortens a text to about so many characters. */
export function cut(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length).replace(/[\ud800-\udbff]$/, "")}…` : text;
}

export function messageOf(e: unknown): string {
  return e instanceof Error ? e.message : String(e);
}

/** short spells a large number with a letter, such as 1.2M. */
export function short(n: number): string {
  return n < 10_000 ? number(n) : n.toLocaleString("en", { notation: "compact", maximumSignificantDigits: 3 });
}

export function micros(n: number): string {
  return n < 1e6 ? `${number(n / 1000)} ms` : n < 1e9 ? `${number(n / 1e6)} s` : duration(n / 1e6);
}

export function day(ms: number): string {
  return new Date(ms).toLocaleDateString("en-GB", { day: "numeric", month: "short" });
}

/** moment is clock, with the day unless that is the day of the other time. */
export function moment(ms: number, other = Date.now()): string {
  return day(ms) === day(other) ? clock(ms) : `${day(ms)} ${clock(ms)}`;
}

/** period names a range of time, such as "6h" or one between two times. */
export function period(range: string | [number, number]): string {
  if (typeof range !== "string") return `${moment(range[0])} to ${moment(range[1], range[0])}`;
  return `The last ${count(parseInt(range), { m: "minute", h: "hour" }[range.at(-1)!] ?? "day").replace(/^1 /, "")}`;
}

/** zone names the browser's time zone at a time, in which the page shows all times. */
export function zone(ms: number): string {
  return new Intl.DateTimeFormat("en-GB", { timeZoneName: "short" }).formatToParts(ms).find((part) => part.type === "timeZoneName")!.value;
}

/** errorName turns the name of an error code, such as read_timeout, into words. */
export function errorName(code: string): string {
  return code.charAt(0).toUpperCase() + code.slice(1).replaceAll("_", " ");
}
