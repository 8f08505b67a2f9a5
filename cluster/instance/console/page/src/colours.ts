// A node has one colour in all views. The browser remembers it, so it stays when other nodes come and go.
import { colour } from "./parts";

let colours = new Map<string, number>();

/** keepColours gives each new member of the cluster the first colour that no other one has. */
export function keepColours(members: { host_id: string; address: string }[]): void {
  const known = new Map(JSON.parse(localStorage.getItem("colours") ?? "[]") as [string, number][]);
  const byId = new Map([...known].filter(([id]) => members.some((m) => m.host_id === id)));
  const taken = new Set(byId.values());
  let next = 0;
  for (const { host_id } of members.filter((m) => !byId.has(m.host_id))) {
    while (taken.has(next)) next++;
    byId.set(host_id, next++);
  }
  localStorage.setItem("colours", JSON.stringify([...byId]));
  colours = new Map([...byId, ...members.map((m) => [m.address, byId.get(m.host_id)!] as const)]);
}

/** colourOf returns the class with the colour of a node, by its host id or its address. */
export function colourOf(node: string): string {
  return colour(colours.get(node) ?? 0);
}
