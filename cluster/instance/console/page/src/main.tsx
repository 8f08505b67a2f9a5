import { render, type VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { access, call, logOut, Refusal } from "./api";
import { ClusterView } from "./cluster";
import { messageOf } from "./format";
import { LoadView } from "./load";
import { LoginForm, TokenForm } from "./login";
import { pollTime, Problem } from "./parts";
import { type Handed, QueryView } from "./query";
import { SchemaView } from "./schema";
import "./style.css";
import { useVitals } from "./vitals";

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
  const { value: past = [], error } = useVitals();
  const vitals = past.at(-1)?.nodes ?? [];
  const [handed, setHanded] = useState<Handed>();
  const openInQuery = (text: string): void => {
    setHanded({ text });
    location.hash = "query";
  };
  // These views are not drawn again for new vitals. Query stays while it is hidden, so that it keeps its result.
  const schema = useMemo(() => <SchemaView openInQuery={openInQuery} />, []);
  const query = useMemo(() => <QueryView shown={view === "Query"} handed={handed} />, [view, handed]);
  return (
    <>
      <header class="top">
        <h1><img src="console/icon.svg" alt="" />Helenus</h1>
        <nav>{views.map((v) => <a href={`#${v.toLowerCase()}`} aria-current={v === view ? "page" : undefined}>{v}</a>)}</nav>
        <p class="where faint">{node.cluster} · {vitals.find((n) => n.self)?.address ?? node.address}</p>
        {role && <button onClick={() => void logOut()}>Log out {role}</button>}
      </header>
      <main>
        {view === "Cluster" && <ClusterView vitals={vitals} />}
        {locked && (view === "Schema" || view === "Query") && <LoginForm />}
        {!locked && view === "Schema" && schema}
        {!locked && query}
        {view === "Load" && <LoadView past={past} error={error} />}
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
