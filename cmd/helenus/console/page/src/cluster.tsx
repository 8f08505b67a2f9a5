import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { call } from "./api";
import { bytes, count, number } from "./format";
import { Card, colour, pollTime, Problem, Progress, useAnswer } from "./parts";
import { type Owner, Ring, type Token } from "./ring";

interface Member extends Owner { port: number; data_center: string; rack: string; state: string; load: number; tokens: number; owns: number }

interface Stream { operation: string; peer: string; sending: boolean; bytes: number; bytes_done: number; seconds_left: number }

interface Migration { phase: string; done: number; seconds_left: number; rows: number; open_keys: number; mended: number }

interface Cluster {
  migration?: Migration;
  nodes: Member[];
  ownership_effective: boolean;
  waits?: string[];
  clocks?: string[];
  ring: Token[] | null;
  partitioner: string;
  keyspaces: { keyspace: string; class: string }[];
  streams?: Stream[];
  repairs: { participants: string[] | null; done?: number; total?: number }[];
}

const sorted = (names: string[]): string[] => [...new Set(names)].sort();

function NodeBox({ node, self, effective }: { node: Member; self: boolean; effective: boolean }): VNode {
  const state = node.state.toLowerCase();
  return (
    <li class={`node ${colour(node.index)}`}>
      <h4>{node.address}{self && <span class="faint"> this node</span>}</h4>
      <span class={`state ${!node.up ? "bad" : state === "normal" ? "good" : "busy"}`}>{node.up ? "up" : "down"}, {state}</span>
      <dl>
        <div><dt>Owns</dt><dd>{effective ? `${(node.owns * 100).toFixed(1)}%` : "?"}</dd></div>
        <div><dt>Load</dt><dd>{node.load < 0 ? "?" : bytes(node.load)}</dd></div>
        <div><dt>Tokens</dt><dd>{node.tokens}</dd></div>
      </dl>
      <code class="faint">{node.host_id}</code>
    </li>
  );
}

/** Warning shows the command in its text as one. */
function Warning({ text }: { text: string }): VNode {
  return <p class="warning">{text.split(/(nodetool acceptclock|nodetool \w+ [\da-f-]{36}|(?:nodetool scrub|helenus) \w+ \w+)/).map((part, i) => (i % 2 ? <code>{part}</code> : part))}</p>;
}

function Moves({ cluster }: { cluster: Cluster }): VNode {
  const moving = cluster.nodes.filter((n) => n.state !== "NORMAL");
  return (
    <Card title="Moves" same="nodetool netstats">
      {moving.map((n) => <p>{n.address} is {n.state.toLowerCase()}.</p>)}
      {cluster.streams?.map((s) => (
        <Progress label={`${s.operation} ${s.sending ? "to" : "from"} ${s.peer}`} done={s.bytes_done} total={s.bytes}
          detail={`${bytes(s.bytes_done)} of ${bytes(s.bytes)}${s.seconds_left > 0 ? `, ${number(s.seconds_left)} s left` : ""}`} />
      ))}
      {!moving.length && !cluster.streams && <p class="faint">No data move to or from this node.</p>}
    </Card>
  );
}

function LiveMigration({ of }: { of: Migration }): VNode {
  return (
    <Card title="Live migration" same="helenus migrate status">
      <p>Phase {of.phase}: {of.phase === "switched" ? "this cluster" : "the origin"} decides. This node has {count(of.open_keys, "open key")}, and has made {count(of.mended, "mend")}.</p>
      {of.phase !== "mirror" && (
        <Progress label={`${of.phase === "copy" ? "Copy" : "Comparison"} of this node's ranges`} done={of.done} total={1}
          detail={`${count(of.rows, "row")}${of.seconds_left > 0 ? `, ${number(of.seconds_left)} s left` : ""}`} />
      )}
    </Card>
  );
}

export function ClusterView({ self }: { self: string }): VNode {
  const [keyspace, setKeyspace] = useState("");
  const { value: cluster, error } = useAnswer(() => call<Cluster>("cluster", { keyspace }), [keyspace], pollTime);
  if (!cluster) return <Problem text={error} />;
  const nodes = cluster.nodes.map((n, index) => ({ ...n, index }));
  const chooser = (
    <label>
      Ownership of{" "}
      <select value={keyspace} onChange={(e) => setKeyspace(e.currentTarget.value)}>
        <option value="">{keyspace || cluster.ownership_effective ? "all keyspaces" : "choose a keyspace"}</option>
        {sorted(cluster.keyspaces.filter((k) => k.class !== "LocalStrategy").map((k) => k.keyspace)).map((k) => <option>{k}</option>)}
      </select>
    </label>
  );
  return (
    <div class="stack">
      <Problem text={error} />
      {cluster.waits && <Card title="Waits" same="nodetool status">{cluster.waits.map((w) => <Warning text={w} />)}</Card>}
      {cluster.migration && <LiveMigration of={cluster.migration} />}
      {cluster.clocks && <Card title="Clocks" same="nodetool status">{cluster.clocks.map((w) => <Warning text={w} />)}</Card>}
      {sorted(nodes.map((n) => n.data_center)).map((dc, i) => {
        const here = nodes.filter((n) => n.data_center === dc);
        return (
          <Card title={`Data center ${dc}`} same={`nodetool status ${keyspace}`.trim()} tools={i === 0 && chooser}>
            <div class="center">
              <Ring owners={here} tokens={cluster.ring ?? []} partitioner={cluster.partitioner} />
              <div class="racks">
                {sorted(here.map((n) => n.rack)).map((rack) => (
                  <section class="rack">
                    <h3>Rack {rack}</h3>
                    <ul>{here.filter((n) => n.rack === rack).map((n) => <NodeBox node={n} self={n.address === self} effective={cluster.ownership_effective} />)}</ul>
                  </section>
                ))}
              </div>
            </div>
          </Card>
        );
      })}
      <div class="pair">
        <Moves cluster={cluster} />
        <Card title="Repairs" same="nodetool repair_admin list">
          {cluster.repairs.map(({ participants, done = 0, total = 0 }) => (
            <Progress label={`Repair of ${participants?.join(", ") ?? "this node"}`} done={done} total={total} detail={total ? `${number(done)} of ${count(total, "table")}` : ""} />
          ))}
          {!cluster.repairs.length && <p class="faint">This node leads no repair now.</p>}
        </Card>
      </div>
    </div>
  );
}
