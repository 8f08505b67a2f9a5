import { access, keptKey } from "./api";
import { statements } from "./cql";

const maxEntries = 50;
const maxLength = 10_000;
const maxDraft = 500_000;
const secret = /password/i;

// With logins the history ends with the tab or the login, because the next user of the browser may be another role.
const store = (): Storage => (access.logins ? sessionStorage : localStorage);

/** history returns the texts that were run, newest first. */
export function history(): string[] {
  return JSON.parse(store().getItem(keptKey("history")) ?? "[]") as string[];
}

/** remember adds a text to the history, unless it is long or may hold a password. */
export function remember(text: string): void {
  if (text.length > maxLength || secret.test(text)) return;
  store().setItem(keptKey("history"), JSON.stringify([...new Set([text, ...history()])].slice(0, maxEntries)));
}

/** draft returns the text that the editor of this tab had last. */
export function draft(): string {
  return sessionStorage.getItem(keptKey("draft")) ?? "";
}

/** withoutSecrets drops each statement that may hold a password, together with the comments before it. */
function withoutSecrets(text: string): string {
  const cuts = [0, ...statements(text).map((s) => s.end + /^(?:\s*;)?\n?/.exec(text.slice(s.end))![0].length)];
  return cuts.map((from, i) => text.slice(from, cuts[i + 1])).filter((part) => !secret.test(part)).join("");
}

/** keepDraft keeps the editor's text for a reload, unless it is long. */
export function keepDraft(text: string): void {
  if (text.length > maxDraft) text = "";
  sessionStorage.setItem(keptKey("draft"), secret.test(text) ? withoutSecrets(text) : text);
}
