import { render, type VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { access, call, logOut, Refusal } from "./api";
import { ClusterView } from "./cluster";
import { messageOf } from "./format";
import { LoadView } from "./load";
import { LoginForm, TokenForm } from "./login";
import { pollTime, Problem } from "./parts";
import { QueryView } from "./query";
import { SchemaView } from "./schema";
import "./style.css";

interface Node { cluster: string; address: string; logins: boolean }

const views = ["Cluster", "Schema", "Query", "Load"];

const viewInAddress = (): string => views.find((v) => location.hash === `#${v.toLowerCase()}`) ?? "Cluster";

function Console({ node }: { node: Node }): VNode {
  const [view, setView] = useState(viewInAddress);
  const [, setSession] = useState(access.session);
  access.changed = () => setSession(access.session);
  useEffect(() => addEventListener("hashchange", () => setView(viewInAddress())), []);
  useEffect(() => void (document.title = `${view} · ${node.cluster} · Helenus`), [view]);
  const role = node.logins ? access.session?.role : undefined;
  const locked = node.logins && !role;
  // Query and Load stay while they are hidden: one has its text, and the other collects its figures.
  return (
    <>
      <header class="top">
        <h1><img src="console/icon.svg" alt="" />Helenus</h1>
        <nav>{views.map((v) => <a href={`#${v.toLowerCase()}`} aria-current={v === view ? "page" : undefined}>{v}</a>)}</nav>
        <p class="where faint">{node.cluster} · {node.address}</p>
        {role && <button onClick={() => void logOut()}>Log out {role}</button>}
      </header>
      <main>
        {view === "Cluster" && <ClusterView self={node.address} />}
        {locked && (view === "Schema" || view === "Query") && <LoginForm />}
        {!locked && view === "Schema" && <SchemaView />}
        {!locked && <QueryView shown={view === "Query"} />}
        <LoadView shown={view === "Load"} />
      </main>
    </>
  );
}

async function start(): Promise<void> {
  const node = await call<Node>("node");
  access.logins = node.logins;
  render(<Console node={node} />, document.body);
}

function startPatiently(): void {
  start().catch((e) => {
    const needsToken = e instanceof Refusal && e.kind === "token";
    render(<main>{needsToken ? <TokenForm check={start} /> : <Problem text={messageOf(e)} />}</main>, document.body);
    if (!needsToken) setTimeout(startPatiently, pollTime);
  });
}

// Some views send statements when they open. So that a link on another site sends none, a visit begins with the cluster.
if ((performance.getEntriesByType("navigation")[0] as PerformanceNavigationTiming).type === "navigate") history.replaceState(null, "", location.pathname);
startPatiently();
