import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { access } from "./api";
import { duration, moment, period } from "./format";
import { Card, Right } from "./parts";
import type { Happening, NodePast } from "./past";
import { go, link, type Place } from "./place";
import type { Scene } from "./plot";
import { Costliest, type OpenInQuery } from "./statements";

/** A selection also lists the events of so many milliseconds around it, because a node takes a moment to notice trouble. */
const margin = 5000;

const named = (nodes: string[]): string => (nodes.length > 2 ? `${nodes.length} nodes` : nodes.join(" and "));

/** Told says what has happened, why, by whom, for how long, and where. */
function Told({ event: e }: { event: Happening }): VNode {
  const lasted = ((e.end ?? e.at) - e.at) / 1000;
  return (
    <span title={e.nodes.join(", ")}>
      {e.text}{e.subject?.includes(".") && !e.text.includes(e.subject) && ` (${e.subject})`}{e.cause && `: ${e.cause}`}{" "}
      {e.role && <><mark>by {e.role}</mark>{" "}</>}
      {e.lasts ? <><small class="bad">still lasts,</small>{" "}</> : lasted >= 1 && <><small class="faint">for {duration(lasted)},</small>{" "}</>}
      <small class="faint">{e.peer ? "seen by" : "on"} {named(e.nodes)}</small>
    </span>
  );
}

/** Happened lists the events and the statements of the selection, or else of the whole range. */
export function Happened({ place, scene, nodes, openInQuery }: { place: Place; scene: Scene; nodes: NodePast[]; openInQuery: OpenInQuery }): VNode {
  const { selected } = place;
  const box = useRef<HTMLElement>(null);
  useEffect(() => {
    // In a narrow window the list lies below the plots.
    if (selected && getComputedStyle(box.current!).position !== "sticky") box.current!.scrollIntoView({ behavior: "smooth" });
  }, [String(selected)]);
  const [from, to] = selected ?? scene.range;
  const gaps = selected ? scene.gaps.filter((g) => g.span[0] < to && g.span[1] > from) : [];
  const near = (at: number, end = at): boolean => at < to + margin && end >= from - margin;
  const events = scene.events.filter((e) => near(e.at, e.lasts ? Infinity : e.end) || gaps.some((g) => g.span[0] === e.at));
  if (!selected) events.reverse().sort((a, b) => Number(!a.lasts) - Number(!b.lasts));
  const hidden = nodes.some((n) => n.hidden?.some((at) => near(at)));
  const silent = nodes.filter((n) => n.silence).map((n) => n.address);
  return (
    <aside ref={box} class="stack happened" aria-label="What happened">
      <Card title={period(selected ?? place.range)} tools={selected && (
        <div class="tools">
          <button onClick={() => go({ range: [2 * from - to, 2 * to - from], selected: undefined })}>Zoom in</button>
          <button onClick={() => go({ selected: undefined })}>Clear</button>
        </div>
      )}>
        {!selected && <p class="faint">Click a spike, or drag across a plot, to see what happened then.</p>}
        {gaps.map(({ address, span: [a, b] }) => (
          <p class="problem">Node {address} {b === Infinity ? "is still down" : `has no record for ${duration(Math.max((b - a) / 1000, 1))}, until ${moment(b)}`}.</p>
        ))}
        {hidden && <p class="warning">Events about the schema, roles, settings or maintenance in this time are hidden from you. <Right /></p>}
        {silent.length > 0 && <p class="faint">The events of {named(silent)} may be missing.</p>}
        {events.length === 0 ? !hidden && silent.length === 0 && <p class="faint">There were no events.</p> : (
          <ul class="events" aria-label="Events">
            {events.map((e) => (
              <li>
                <button onClick={() => scene.select([e.at, e.at + 1])}>
                  <time class={e.tone}>{moment(e.at)}</time>
                  <Told event={e} />
                </button>
              </li>
            ))}
          </ul>
        )}
      </Card>
      <Card title="Costliest in the cluster" tools={<a href={link("Statements", place)}>{access.logins && !access.session ? "Log in" : "Show all"}</a>}>
        {access.logins && !access.session ? <p class="faint">Statements are hidden until you log in.</p> : <Costliest place={place} openInQuery={openInQuery} />}
      </Card>
    </aside>
  );
}
