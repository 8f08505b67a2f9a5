import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { inSession } from "./api";
import { bytes, cut, messageOf, number } from "./format";
import { type Answer, Card, Problem, Table } from "./parts";
import type { Asked } from "./past";

/** Partition and Largest are the types of cluster/instance/insight. */
interface Partition { table: string; key: string; figure: number; nodes: string[] }
interface Largest { by_size?: Partition[]; by_tombstones?: Partition[]; unread: number; missing?: Asked[] }

/** TopPartitions asks only on demand, because the nodes read SSTables for it. It asks again for as long as that gets them further. */
export function TopPartitions(): VNode {
  const [{ value, error }, setAnswer] = useState<Answer<Largest>>({});
  const [busy, setBusy] = useState(false);
  useEffect(() => {
    let wanted = busy;
    const find = async (): Promise<void> => {
      for (let before = Infinity; wanted; ) {
        const value = await inSession<Largest>("largest");
        setAnswer({ value });
        if (value.unread === 0 || value.unread === before) return;
        before = value.unread;
      }
    };
    if (busy) void find().catch((e) => setAnswer({ error: messageOf(e) })).finally(() => wanted && setBusy(false));
    return () => void (wanted = false);
  }, [busy]);
  const list = (all: Partition[] = [], head: string, show: (n: number) => string, none: string): VNode => (
    <Table heads={["Table", "Partition", "Nodes", `#${head}`]} none={none} rows={all.map((p) => [p.table, <code>{cut(p.key, 100)}</code>, p.nodes.join(", "), show(p.figure)])} />
  );
  return (
    <Card title="Largest partitions of the cluster" same="nodetool --all-nodes tablestats" tools={<button onClick={() => setBusy(!busy)}>{busy ? "Stop reading" : "Find"}</button>}>
      <Problem text={error} />
      {!!value?.unread && <p class="busy" role="status">{bytes(value.unread)} of SSTables are not read yet.</p>}
      {value?.missing?.map((n) => <p class="busy" role="status">Missing from {n.address}: {n.silence}</p>)}
      {!value ? <p class="faint">The nodes look through their SSTables for the partitions with the most bytes and the most tombstones.</p> : (
        <div class="pair">
          <div>{list(value.by_size, "Size", bytes, "No partition in an SSTable reaches min_tracked_partition_size.")}</div>
          <div>{list(value.by_tombstones, "Tombstones", number, "No partition in an SSTable reaches min_tracked_partition_tombstone_count.")}</div>
        </div>
      )}
    </Card>
  );
}
