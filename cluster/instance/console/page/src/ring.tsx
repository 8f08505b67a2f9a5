import type { VNode } from "preact";
import { colourOf } from "./colours";

export interface Token { token: string; host_id: string }

/** Owner is a node in the picture. */
export interface Owner { host_id: string; address: string; up: boolean }

/** turnOf returns where a token is on the ring, from 0 to 1. It is undefined where tokens have no bounds. */
function turnOf(token: string, partitioner: string): number | undefined {
  if (partitioner.endsWith("Murmur3Partitioner")) return Number(token) / 2 ** 64 + 0.5;
  if (partitioner.endsWith("RandomPartitioner")) return Number(token) / 2 ** 127;
}

function arc(from: number, to: number): string {
  const point = (turn: number): string => `${(84 * Math.sin(2 * Math.PI * turn)).toFixed(2)} ${(-84 * Math.cos(2 * Math.PI * turn)).toFixed(2)}`;
  const gap = Math.min(0.001, (to - from) / 8);
  return `M${point(from + gap)}A84 84 0 ${to - from - 2 * gap > 0.5 ? 1 : 0} 1 ${point(to - gap)}`;
}

/** Ring draws the tokens of one data center. The range before a token has the colour of the token's node. With old, it is unknown which nodes are up. */
export function Ring({ owners, tokens, partitioner, old }: { owners: Owner[]; tokens: Token[]; partitioner: string; old: boolean }): VNode {
  const paths = new Map(owners.map((o) => [o.host_id, ""]));
  const here = tokens.filter((t) => paths.has(t.host_id));
  const turns = here.map((t, i) => turnOf(t.token, partitioner) ?? (i + 1) / here.length);
  here.forEach((t, i) => paths.set(t.host_id, paths.get(t.host_id) + arc(turns.at(i - 1)! - (i ? 0 : 1), turns[i]!)));
  const up = old ? "?" : owners.filter((o) => o.up).length;
  return (
    <svg class="ring" viewBox="-100 -100 200 200" role="img" aria-label={`The ring: ${here.length} tokens, ${up} of ${owners.length} nodes up`}>
      {owners.map((o) => <path class={`${colourOf(o.host_id)} ${o.up ? "" : "down"}`} d={paths.get(o.host_id)}><title>{o.address}</title></path>)}
      <text y="2" class="large">{up} of {owners.length}</text>
      <text y="22">{owners.length === 1 ? "node" : "nodes"} up</text>
    </svg>
  );
}
