import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { access } from "./api";
import { duration, moment, period } from "./format";
import { Card } from "./parts";
import type { Happening } from "./past";
import { go, link, type Place } from "./place";
import type { Scene } from "./plot";
import { Costliest, type OpenInQuery } from "./statements";

/** A selection also lists the events of so many milliseconds around it, because a node takes a moment to notice trouble. */
const margin = 5000;

/** Happened lists the events and the statements of the selection, or else of the whole range. */
export function Happened({ place, scene, openInQuery }: { place: Place; scene: Scene; openInQuery: OpenInQuery }): VNode {
  const { selected } = place;
  const box = useRef<HTMLElement>(null);
  useEffect(() => {
    // In a narrow window the list lies below the plots.
    if (selected && getComputedStyle(box.current!).position !== "sticky") box.current!.scrollIntoView({ behavior: "smooth" });
  }, [String(selected)]);
  const [from, to] = selected ?? scene.range;
  const gaps = selected ? scene.gaps.filter((g) => g.span[0] < to && g.span[1] > from) : [];
  // A node that has fallen sick earlier, and has not recovered, explains the selection too.
  const recoveries = scene.events.filter((e) => (e.kind === "well" || e.kind === "start") && e.at < from);
  const lasts = (e: Happening): boolean => e.kind === "sick" && e.at < from && !recoveries.some((r) => r.at > e.at && r.nodes.includes(e.nodes[0]!));
  const events = scene.events.filter((e) => lasts(e) || (e.at >= from - margin && e.at < to + margin) || gaps.some((g) => g.span[0] === e.at));
  if (!selected) events.reverse();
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
        {events.length === 0 ? <p class="faint">There were no events.</p> : (
          <ul class="events" aria-label="Events">
            {events.map((e) => (
              <li>
                <button onClick={() => scene.select([e.at, e.at + 1])}>
                  <time class={e.tone}>{moment(e.at)}</time>
                  <span>{e.text} <small class="faint">{e.peer ? "seen by" : "on"} {e.nodes.length > 1 ? `${e.nodes.length} nodes` : e.nodes[0]}</small></span>
                </button>
              </li>
            ))}
          </ul>
        )}
      </Card>
      <Card title="Costliest in the cluster" tools={<a href={link("Statements", place)}>{access.logins && !access.session ? "Log in" : "Show all"}</a>}>
        {access.logins && !access.session ? <p class="faint">A role sees its own statements, and a superuser sees all.</p> : <Costliest range={selected ?? place.range} openInQuery={openInQuery} />}
      </Card>
    </aside>
  );
}
