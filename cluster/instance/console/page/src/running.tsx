import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { asViewer, inSession } from "./api";
import { messageOf, micros } from "./format";
import { Card, pollTime, Problem, Table, useAnswer } from "./parts";
import type { Asked } from "./past";

/** Running is the type RunningStatement of cluster/instance/insight. */
interface Running { id: string; statement: string; node: string; client: string; role?: string; age_ms: number; waiting?: boolean; may_cancel?: boolean }

/** A younger statement would be gone before anybody could read it. The age is in milliseconds. */
const leastAge = 500;

/** RunningNow lists the statements that run on any node, oldest first. */
export function RunningNow(): VNode {
  const [outcome, setOutcome] = useState<{ done?: string; error?: string }>({});
  const { value, error } = useAnswer(() => asViewer<{ statements?: Running[]; missing?: Asked[] }>("running"), [outcome], pollTime);
  const cancel = (r: Running): void => void inSession("cancel", { id: r.id }).then(() => setOutcome({ done: r.statement }), (e) => setOutcome({ error: messageOf(e) }));
  const rows = value?.statements?.filter((r) => r.age_ms >= leastAge).map((r) => [
    <><code>{r.statement}</code> {r.role && <mark>role {r.role}</mark>} {r.waiting && <mark>waits</mark>}</>, r.node, r.client, micros(1000 * r.age_ms),
    r.may_cancel && <button key={r.id} onClick={() => cancel(r)}>Cancel</button>,
  ]);
  return (
    <Card title="Running now" same={["nodetool queries", "cancelquery"]}
      tools={value?.missing && <span class="busy scope">No answer from {value.missing.map((n) => n.address).join(", ")}</span>}>
      <Problem text={error ?? outcome.error} />
      {outcome.done && <p role="status">Cancelled <code>{outcome.done}</code></p>}
      <div class="slow">
        <Table heads={["Statement", "Node", "Client", "#Age", "#"]} rows={rows ?? []} none={value ? "No statement has been running for half a second." : "Loading …"} />
      </div>
    </Card>
  );
}
