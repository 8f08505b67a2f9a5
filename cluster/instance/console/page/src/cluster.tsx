import type { VNode } from "preact";
import { call } from "./api";
import { isSystem } from "./catalog";
import { Checklist } from "./checklist";
import { colourOf, keepColours } from "./colours";
import { type Feed, Feeds } from "./feeds";
import { bytes, count, duration, load, number } from "./format";
import { Card, pollTime, Problem, Progress, useAnswer, useKept } from "./parts";
import { type Owner, Ring, type Token } from "./ring";
import type { NodeVitals, Vitals } from "./vitals";

interface Member extends Owner { port: number; data_center: string; rack: string; state: string; load: number; tokens: number; owns: number }

interface Stream { operation: string; peer: string; sending: boolean; bytes: number; bytes_done: number; seconds_left: number }

interface Migration { phase: string; done: number; seconds_left: number; rows: number; open_keys: number; mended: number }

interface RingChange { operation: string; keyspace?: string; nodes: number; queued: number; done: number; seconds_left: number }

interface Cluster {
  changes?: RingChange[];
  migration?: Migration;
  feeds?: Feed[];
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

/** clockOf says how a node's clock compares with that of the node that serves the page. */
function clockOf(ahead: number): VNode {
  const seconds = Math.abs(ahead) / 1000;
  return seconds <= 1 ? <>in step</> : <span class="bad">{duration(seconds)} {ahead > 0 ? "ahead" : "behind"}</span>;
}

/** NodeBox shows a node. With old, the page has lost its own node, and so knows the state of none. */
function NodeBox({ node, told, old }: { node: Member; told?: NodeVitals; old: boolean }): VNode {
  const state = node.state.toLowerCase();
  const vitals = node.up ? told?.vitals : undefined;
  const figures = {
    Owns: `${(node.owns * 100).toFixed(1)}%`,
    Load: node.load >= 0 && load(node.load),
    Tokens: `${node.tokens}`,
    Version: told?.silence === "earlier version" ? "earlier" : vitals?.version,
    Uptime: vitals && duration(vitals.uptime),
    Clock: node.up && told?.clock_ahead_ms !== undefined && clockOf(told.clock_ahead_ms),
    "Free disk": vitals && (vitals.in_memory ? "in memory" : bytes(vitals.disk_free)),
    ...(vitals?.encryption && { Encryption: encryptionOf(vitals.encryption) }),
    ...(vitals?.backup_age !== undefined && { "Last backup": `${duration(vitals.backup_age)} ago` }),
    ...(vitals?.undo && { "Undo reaches": `${duration(vitals.undo.reach)} back${vitals.undo.crowded ? ", cut by a full disk" : ""}` }),
    "Hints held": vitals && (vitals.hints ? <span class="busy">{bytes(vitals.hints)}</span> : "none"),
  };
  return (
    <li class={`node ${colourOf(node.host_id)}${old ? " old" : node.up ? "" : " down"}`}>
      <h4>{node.address}{told?.self && <span class="faint"> this node</span>}</h4>
      {old ? <span class="state faint">unknown</span> : (
        <span class={`state ${!node.up ? "bad" : state === "normal" ? "good" : "busy"}`}>{node.up ? "up" : "down"}, {state}</span>
      )}
      <dl>{Object.entries(figures).map(([name, value]) => <div><dt>{name}</dt><dd>{value || <span class="faint">–</span>}</dd></div>)}</dl>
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
      <p>Phase {of.phase}: {of.phase === "switched" ? "this cluster" : "the origin"} decides. This node has {count(of.open_keys, "open key")}, and has made {count(of.mended, "correction")}.</p>
      {of.phase !== "mirror" && (
        <Progress label={`${of.phase === "copy" ? "Copy" : "Comparison"} of this node's ranges`} done={of.done} total={1}
          detail={`${count(of.rows, "row")}${of.seconds_left > 0 ? `, ${number(of.seconds_left)} s left` : ""}`} />
      )}
    </Card>
  );
}

function RingChanges({ of }: { of: RingChange[] }): VNode {
  return (
    <Card title="Changes of the ring" same="nodetool status">
      {of.map((c) => (
        <Progress label={`${c.operation} of ${c.keyspace ?? count(c.nodes, "node")}${c.queued > 0 ? `, and then of ${number(c.queued)} more` : ""}`}
          done={c.done} total={1} detail={c.seconds_left > 0 ? `about ${duration(c.seconds_left)} left` : ""} />
      ))}
    </Card>
  );
}

const replicated = (cluster: Cluster): string[] => sorted(cluster.keyspaces.filter((k) => k.class !== "LocalStrategy").map((k) => k.keyspace));

/** readCluster gives the ownership of the first keyspace of users if the keyspaces differ in it, or if the chosen one is gone. */
async function readCluster(keyspace: string): Promise<{ cluster: Cluster; keyspace: string }> {
  let cluster = await call<Cluster>("cluster", { keyspace });
  if (!cluster.ownership_effective) {
    keyspace = replicated(cluster).find((k) => !isSystem(k)) ?? "";
    cluster = await call<Cluster>("cluster", { keyspace });
  }
  keepColours(cluster.nodes);
  return { cluster, keyspace };
}

export function ClusterView({ vitals }: { vitals: NodeVitals[] }): VNode {
  const [chosen, setChosen] = useKept("ownership", "");
  const { value, error } = useAnswer(() => readCluster(chosen), [chosen], pollTime);
  if (!value) return <Problem text={error} />;
  const { cluster, cluster: { nodes }, keyspace } = value;
  const chooser = (
    <label>
      Ownership of{" "}
      <select value={replicated(cluster).includes(chosen) ? chosen : keyspace} onChange={(e) => setChosen(e.currentTarget.value)}>
        {(chosen || !keyspace) && <option value="">all keyspaces</option>}
        {replicated(cluster).map((k) => <option>{k}</option>)}
      </select>
    </label>
  );
  return (
    <div class="stack">
      <Problem text={error} />
      {cluster.waits && <Card title="Waits" same="nodetool status">{cluster.waits.map((w) => <Warning text={w} />)}</Card>}
      {cluster.changes && <RingChanges of={cluster.changes} />}
      {cluster.migration && <LiveMigration of={cluster.migration} />}
      {cluster.feeds && <Feeds of={cluster.feeds} />}
      {cluster.clocks && <Card title="Clocks" same="nodetool status">{cluster.clocks.map((w) => <Warning text={w} />)}</Card>}
      {sorted(nodes.map((n) => n.data_center)).map((dc, i) => {
        const here = nodes.filter((n) => n.data_center === dc);
        return (
          <Card title={`Data center ${dc}`} same={[`nodetool status ${keyspace}`.trim(), "nodetool vitals"]} tools={i === 0 && chooser}>
            <div class="center">
              <Ring owners={here} tokens={cluster.ring ?? []} partitioner={cluster.partitioner} old={!!error} />
              <div class="racks">
                {sorted(here.map((n) => n.rack)).map((rack) => (
                  <section class="rack" style={{ "--nodes": here.filter((n) => n.rack === rack).length }}>
                    <h3>Rack {rack}</h3>
                    <ul>{here.filter((n) => n.rack === rack).map((n) => <NodeBox node={n} old={!!error} told={vitals.find((v) => v.host_id === n.host_id)} />)}</ul>
                  </section>
                ))}
              </div>
            </div>
          </Card>
        );
      })}
      <Checklist ring={nodes.map((n) => `${n.host_id} ${n.up} ${n.state}`).join()} />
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

/** encryptionOf says whether a node encrypts new files, and how many of its files are still stored in another way. */
function encryptionOf({ key, plain, other_keys }: NonNullable<Vitals["encryption"]>) {
  const left = [plain && `${plain} plain`, other_keys && `${other_keys} with another key`].filter(Boolean).join(", ");
  return <span title={key} class={left ? "busy" : undefined}>{key ? "on" : "off"}{left && `; files: ${left}`}</span>;
}
