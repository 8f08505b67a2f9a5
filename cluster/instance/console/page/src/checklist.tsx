import type { VNode } from "preact";
import { access, call, inSession } from "./api";
import { cut } from "./format";
import { Card, Problem, useAnswer } from "./parts";

/** These are the types of cluster/operations/checkup.go. */
type Verdict = "ok" | "unknown" | "unsafe";

interface Check { name: string; goal: string; verdict: Verdict; findings?: { problem: string; mend?: string; command?: string }[] }

/** A checkup asks all nodes and tries a password, so it has a longer pause than the other questions, in milliseconds. */
const checkTime = 15_000;

const tones: Record<Verdict, string> = { unsafe: "bad", unknown: "busy", ok: "good" };

function Failed({ check: { name, verdict, findings = [] } }: { check: Check }): VNode {
  return (
    <details>
      <summary class="line"><b class={tones[verdict]}>{verdict}</b><b>{name}</b><span>{cut(findings[0]?.problem ?? "", 1000)}</span></summary>
      {findings.map((f, i) => <p>{i > 0 && `${cut(f.problem, 1000)} `}<span class="faint">{f.mend}</span>{f.command && <code>{f.command}</code>}</p>)}
    </details>
  );
}

function Checks({ ring }: { ring: string }): VNode {
  const { value, error } = useAnswer(() => (access.logins ? inSession : call)<{ checks: Check[] }>("checkup"), [ring], checkTime);
  const having = (verdict: Verdict): Check[] => value?.checks.filter((c) => c.verdict === verdict) ?? [];
  const passed = having("ok");
  return (
    <>
      <Problem text={error} />
      <div class="checks">
        {[...having("unsafe"), ...having("unknown")].map((c) => <Failed key={c.name} check={c} />)}
        {passed.length > 0 && (
          <details key="ok">
            <summary class="line"><b class="good">ok</b><b>{passed.length} of {value!.checks.length}</b><span>{passed.map((c) => c.name).join(", ")}</span></summary>
            {passed.flatMap((c) => c.findings?.map((f) => f.problem) ?? [c.goal]).map((text) => <p class="faint">{text}</p>)}
          </details>
        )}
      </div>
    </>
  );
}

/** Checklist shows the findings of nodetool checkup. It asks again at once when ring, the state of the members, changes. */
export function Checklist({ ring }: { ring: string }): VNode {
  return (
    <Card title="Checklist for production" same="nodetool checkup">
      {!access.logins || access.session?.superuser ? <Checks ring={ring} /> : <p class="faint">The findings need a superuser's login. Log in under Query.</p>}
    </Card>
  );
}
