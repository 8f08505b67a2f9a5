import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { colourOf } from "./colours";
import { clock, day, moment, zone } from "./format";
import { Card, colour } from "./parts";
import type { Gap, Happening } from "./past";
import type { Span } from "./place";

const height = 140;
/** A click means the highest point within so many pixels, because a spike is hard to hit. */
const reach = 5;

/** Scene is what all plots share. */
export interface Scene { range: Span; selected?: Span; events: Happening[]; gaps: Gap[]; select: (span: Span) => void }

export type Lines = Record<string, (number | null)[]>;

/** ByNode replaces the lines of a plot with one line for each node, by its address. Those lines add up the chosen figures of the legend. */
export interface ByNode { lines: Lines; chosen: string[]; choose: (name: string) => void }

interface Props {
  title: string;
  /** of says whose figures these are. */
  of: string;
  scene: Scene;
  /** times are milliseconds since 1970. Each line has a value for each, or null. */
  times: number[];
  lines: Lines;
  byNode?: ByNode;
  /** A line with this name is dashed and grey. */
  limit?: string;
  show: (value: number) => string;
}

/** chosen returns the time that the pointer has covered between two positions. */
function chosen(u: uPlot, began: number, ended: number): Span {
  const time = (left: number): number => u.posToVal(Math.min(Math.max(left, 0), u.over.clientWidth), "x");
  if (Math.abs(ended - began) > reach) return [time(Math.min(began, ended)), time(Math.max(began, ended))];
  const [times, ...lines] = u.data as number[][];
  const value = (i: number): number => lines.reduce((sum, line) => sum + (line[i] ?? 0), 0);
  let best = u.posToIdx(ended);
  for (const [i, t] of times!.entries()) if (t >= time(ended - reach) && t <= time(ended + reach) && value(i) > value(best)) best = i;
  const at = times![best] ?? time(ended);
  return [at, at + 1];
}

/** Marks lies over a plot, and shows the gaps, the selection and the events. */
function Marks({ scene: { range: [from, to], selected, events, gaps, select } }: { scene: Scene }): VNode {
  const percent = (t: number): number => Math.min(Math.max((100 * (t - from)) / (to - from), 0), 100);
  const over = ([a, b]: Span): Record<string, string> => ({ left: `${percent(a)}%`, width: `${percent(b) - percent(a)}%` });
  const near = new Map<number, Happening[]>();
  for (const e of events) {
    const slot = Math.floor(percent(e.at) / 3);
    near.set(slot, [...(near.get(slot) ?? []), e]);
  }
  return (
    <div class="marks">
      {gaps.map((g) => <i class="gap" style={over(g.span)} />)}
      {selected && <i class="selected" style={over(selected)} />}
      {[...near.values()].map((all) => {
        const first = all.find((e) => e.tone === "bad") ?? all[0]!;
        const title = all.slice(0, 12).map((e) => `${clock(e.at)} ${e.text}`).join("\n");
        return <b class={first.tone} style={{ left: `${percent(first.at)}%` }} title={title} onClick={() => select([all[0]!.at, all.at(-1)!.at + 1])} />;
      })}
    </div>
  );
}

/** Plot draws lines over time. Its legend has the values under the pointer, or the highest of the selection, or the last ones. */
export function Plot({ title, of, scene, times, lines, byNode, limit, show }: Props): VNode {
  const shown = byNode?.lines ?? lines;
  const names = Object.keys(shown);
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const current = useRef(scene);
  current.current = scene;
  const [pointed, setPointed] = useState<number>();
  useEffect(() => {
    const element = box.current!;
    const paint = (name: string) => (): string => getComputedStyle(element).getPropertyValue(name);
    const axis = { stroke: paint("--faint"), font: "11px system-ui, sans-serif", ticks: { show: false }, grid: { stroke: paint("--line"), width: 1 } };
    const tick = (t: number, step: number): string => (step < 60_000 ? clock(t) : clock(t) === "00:00:00" ? day(t) : clock(t).slice(0, 5));
    // The class "marks" in style.css repeats the padding and the sizes of the axes.
    const drawn = (plot.current = new uPlot({
      width: element.clientWidth,
      height,
      ms: 1,
      padding: [14, 24, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: true, setScale: false }, sync: { key: "plots" } },
      hooks: { setCursor: [(u) => setPointed(u.cursor.idx ?? undefined)], setSelect: [(u) => u.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false)] },
      scales: { x: { range: () => current.current.range }, y: { range: (_, __, max) => [0, max ? max * 1.1 : 1] } },
      axes: [
        { ...axis, size: 26, gap: 10, space: 64, grid: { show: false }, values: (_, ticks, __, ___, step) => ticks.map((t) => tick(t, step)) },
        { ...axis, size: 76, space: 24, values: (_, ticks) => ticks.map(show) },
      ],
      series: [{}, ...names.map((name, i): uPlot.Series => ({
        // A value without neighbours has no line, so it gets a dot.
        points: { show: false, size: 4, filter: (u, s) => [...u.data[s]!].flatMap((v, j, all) => (v != null && all[j - 1] == null && all[j + 1] == null ? j : [])) },
        ...(name === limit ? { stroke: paint("--faint"), width: 1, dash: [6, 4] } : { stroke: paint(`--${byNode ? colourOf(name) : colour(i)}`), width: names.length > 8 ? 1 : 2 }),
      }))],
    }, [], element));
    let began: number | undefined;
    drawn.over.onpointerdown = (e) => {
      began = e.button === 0 ? e.offsetX : undefined;
      drawn.over.setPointerCapture(e.pointerId);
    };
    drawn.over.onpointerup = (e) => {
      if (began !== undefined) current.current.select(chosen(drawn, began, e.offsetX));
      began = undefined;
    };
    const observer = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      drawn.destroy();
    };
  }, [names.join()]);
  useEffect(() => plot.current?.setData([times, ...Object.values(shown)]), [times, shown]);
  const [at, selected] = [times[pointed ?? -1], scene.selected];
  const told = (values: (number | null)[]): number | null | undefined => {
    if (at !== undefined || !selected) return values.at(pointed ?? -1);
    const within = values.filter((v, i): v is number => v !== null && times[i]! >= selected[0] && times[i]! < selected[1]);
    return within.length ? Math.max(...within) : null;
  };
  const peak = (values: (number | null)[]): number => (at === undefined && !selected ? Math.max(...values.map(Number)) : (told(values) ?? 0));
  const [highest] = names.map((name) => ({ name, value: peak(shown[name]!) })).sort((a, b) => b.value - a.value);
  return (
    <Card title={title} tools={<span class="faint scope">{at === undefined ? of : moment(at)}</span>}>
      <dl class={byNode ? "legend choices" : "legend"}>
        {Object.entries(lines).map(([name, values], i) => {
          const value = told(values);
          const label = byNode ? <button aria-pressed={byNode.chosen.includes(name)} onClick={() => byNode.choose(name)}>{name}</button> : name;
          return <div class={name === limit ? "limit" : colour(i)}><dt>{label}</dt><dd>{typeof value === "number" ? show(value) : "–"}</dd></div>;
        })}
      </dl>
      <div class="plot" aria-hidden><div ref={box} /><Marks scene={scene} /></div>
      <p class="under faint scope">
        {byNode && highest && highest.value > 0 && <span class={colourOf(highest.name)}>Highest: {highest.name}, {show(highest.value)}</span>}
        <time>{zone(scene.range[1])}</time>
      </p>
    </Card>
  );
}
