import { render, type VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { access, call, logOut, Refusal } from "./api";
import { ClusterView } from "./cluster";
import { messageOf } from "./format";
import { LoadView } from "./load";
import { LoginForm, TokenForm } from "./login";
import { pollTime, Problem } from "./parts";
import { link, placeOf } from "./place";
import { type Handed, QueryView } from "./query";
import { SchemaView } from "./schema";
import { StatementView } from "./statement";
import { StatementsView } from "./statements";
import "./style.css";
import { useVitals } from "./vitals";

interface Node { cluster: string; address: string; logins: boolean }

const views = ["Cluster", "Schema", "Query", "Load", "Statements"];
/** These views show a range of time, and touch no user's table. */
const timedViews = ["Load", "Statements"];

const viewInAddress = (): string => views.find((v) => location.hash.split("?")[0] === `#${v.toLowerCase()}`) ?? "Cluster";

function Console({ node }: { node: Node }): VNode {
  const [hash, setHash] = useState(location.hash);
  const [view, place] = [viewInAddress(), placeOf(hash)];
  const [, setSession] = useState(access.session);
  access.changed = () => setSession(access.session);
  useEffect(() => addEventListener("hashchange", () => setHash(location.hash)), []);
  useEffect(() => void (document.title = `${view} · ${node.cluster} · Helenus`), [view]);
  const role = node.logins ? access.session?.role : undefined;
  const locked = node.logins && !role;
  const { value: past = [], error } = useVitals();
  const vitals = past.at(-1)?.nodes ?? [];
  const [handed, setHanded] = useState<Handed>();
  const openInQuery = (text: string, run = false): void => {
    setHanded({ text, run });
    location.hash = link("Query", placeOf(location.hash));
  };
  // These views are not drawn again for new vitals. Query stays while it is hidden, so that it keeps its result.
  const schema = useMemo(() => <SchemaView openInQuery={(text) => openInQuery(text, true)} />, []);
  const query = useMemo(() => <QueryView shown={view === "Query"} handed={handed} />, [view, handed]);
  return (
    <>
      <header class="top">
        <h1><img src="console/icon.svg" alt="" />Helenus</h1>
        <nav>{views.map((v) => <a href={link(v, { ...place, statement: undefined })} aria-current={v === view ? "page" : undefined}>{v}</a>)}</nav>
        <p class="where faint">{node.cluster} · {vitals.find((n) => n.self)?.address ?? node.address}</p>
        {role && <button onClick={() => void logOut()}>Log out {role}</button>}
      </header>
      <main>
        {view === "Cluster" && <ClusterView vitals={vitals} />}
        {locked && (view === "Schema" || view === "Query" || view === "Statements") && <LoginForm />}
        {!locked && view === "Schema" && schema}
        {!locked && query}
        {view === "Load" && <LoadView moments={past} error={error} place={place} openInQuery={openInQuery} />}
        {!locked && view === "Statements" && !place.statement && <StatementsView place={place} openInQuery={openInQuery} />}
        {!locked && view === "Statements" && place.statement && <StatementView key={place.statement} place={place} openInQuery={openInQuery} />}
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

// Some views send statements when they open. So that a link on another site sends none, a visit never begins with one of them.
if ((performance.getEntriesByType("navigation")[0] as PerformanceNavigationTiming).type === "navigate" && !timedViews.includes(viewInAddress())) {
  history.replaceState(null, "", location.pathname);
}
startPatiently();
