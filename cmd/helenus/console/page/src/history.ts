import { access } from "./api";

const maxEntries = 50;
const maxLength = 10_000;

// With logins the history ends with the tab or the login, because the next user of the browser may be another role.
const store = (): Storage => (access.logins ? sessionStorage : localStorage);
const key = (): string => `history ${access.logins ? access.session?.role : ""}`;

/** history returns the texts that were run, newest first. */
export function history(): string[] {
  return JSON.parse(store().getItem(key()) ?? "[]") as string[];
}

/** remember adds a text to the history, unless it is long or may hold a password. */
export function remember(text: string): void {
  if (text.length > maxLength || /password/i.test(text)) return;
  store().setItem(key(), JSON.stringify([...new Set([text, ...history()])].slice(0, maxEntries)));
}
