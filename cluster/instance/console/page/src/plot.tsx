import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { clock } from "./format";
import { Card, colour } from "./parts";

const height = 140;

interface Props {
  title: string;
  /** of says whose figures these are. */
  of: string;
  /** times are seconds since 1970. Each line has a value for each, or null. */
  times: number[];
  lines: Record<string, (number | null)[]>;
  /** A line with this name is dashed and grey. */
  limit?: string;
  show: (value: number) => string;
}

/** Plot draws lines over time. Its legend has the last values, or those under the pointer. */
export function Plot({ title, of, times, lines, limit, show }: Props): VNode {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [pointed, setPointed] = useState<number | null>();
  useEffect(() => {
    const element = box.current!;
    const paint = (name: string) => (): string => getComputedStyle(element).getPropertyValue(name);
    const axis = { stroke: paint("--faint"), font: "11px system-ui, sans-serif", ticks: { show: false }, grid: { stroke: paint("--line"), width: 1 } };
    const drawn = (plot.current = new uPlot({
      width: element.clientWidth,
      height,
      padding: [8, 24, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false } },
      hooks: { setCursor: [(u) => setPointed(u.cursor.idx)] },
      scales: { x: { range: (_, from, to) => [Math.min(from, to - 60), to] }, y: { range: (_, __, max) => [0, max ? max * 1.1 : 1] } },
      axes: [
        { ...axis, size: 26, gap: 10, space: 90, grid: { show: false }, values: (_, ticks) => ticks.map((t) => clock(t * 1000)) },
        { ...axis, size: 76, values: (_, ticks) => ticks.map(show) },
      ],
      series: [{}, ...Object.keys(lines).map((name, i) => ({
        points: { show: false },
        ...(name === limit ? { stroke: paint("--faint"), width: 1, dash: [6, 4] } : { stroke: paint(`--colour${i}`), width: 2 }),
      }))],
    }, [], element));
    const observer = new ResizeObserver(() => drawn.setSize({ width: element.clientWidth, height }));
    observer.observe(element);
    return () => {
      observer.disconnect();
      drawn.destroy();
    };
  }, []);
  useEffect(() => plot.current?.setData([times, ...Object.values(lines)]), [times.at(-1), of]);
  return (
    <Card title={title} tools={<span class="faint scope">{of}</span>}>
      <dl class="legend">
        {Object.entries(lines).map(([name, values], i) => {
          const value = values.at(pointed ?? -1);
          return <div class={name === limit ? "limit" : colour(i)}><dt>{name}</dt><dd>{typeof value === "number" ? show(value) : "–"}</dd></div>;
        })}
      </dl>
      <div ref={box} class="plot" aria-hidden />
    </Card>
  );
}
