import type { VNode } from "preact";
import { bytes, count, number } from "./format";
import { Card, Problem, Progress } from "./parts";

/** Feed is the state of a change feed, as in operations.FeedStatus. */
export interface Feed {
  name: string; state: string; runner?: string; lag_ms: number; sent: number; backlog_bytes: number; scans: number; scan_percent: number;
  reason?: string; error?: string; last_error?: string; warning?: string;
}

export function Feeds({ of }: { of: Feed[] }): VNode {
  return (
    <Card title="Change feeds" same="nodetool feeds">
      {of.map((f) => (
        <div key={f.name}>
          <p>
            <strong>{f.name}</strong> is {f.state}{f.runner ? ` on ${f.runner}` : ""}, and {number(Math.round(f.lag_ms / 1000))} s behind.
            It has sent {count(f.sent, "message")}, and {bytes(f.backlog_bytes)} of notices wait.
          </p>
          {f.scans > 0 && <Progress label={`Scan of ${count(f.scans, "table")}`} done={f.scan_percent} total={100} detail="" />}
          <Problem text={f.reason ?? f.error ?? f.warning ?? ""} />
          {f.last_error && !f.error && <p>The last error was: {f.last_error}</p>}
        </div>
      ))}
    </Card>
  );
}
