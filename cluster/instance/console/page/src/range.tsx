import type { VNode } from "preact";
import { go, lengths, type Place, type Span } from "./place";

/** local spells a time as a field of the type datetime-local wants it. */
const local = (ms: number): string => new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);

/** RangeChoice chooses a range of time that ends now, or one between two times. */
export function RangeChoice({ range }: Pick<Place, "range">): VNode {
  const fixed = typeof range !== "string";
  const span: Span = fixed ? range : [Date.now() - lengths.get(range)!, Date.now()];
  const field = (name: string, i: 0 | 1): VNode => {
    const change = (text: string): void => {
      const next: Span = [...span];
      next[i] = Date.parse(text);
      if (next[0] > 0 && next[0] < next[1]) go({ range: next, selected: undefined });
    };
    return <input type="datetime-local" aria-label={name} key={span[i]} defaultValue={local(span[i])} onBlur={(e) => e.currentTarget.value !== local(span[i]) && change(e.currentTarget.value)}
      onKeyDown={(e) => e.key === "Enter" && e.currentTarget.blur()} />;
  };
  return (
    <>
      <div class="ranges" role="group" aria-label="Range of time">
        {[...lengths.keys()].map((name) => <button aria-pressed={name === range} onClick={() => go({ range: name, selected: undefined })}>{name}</button>)}
        <button aria-pressed={fixed} onClick={() => go({ range: span })}>Fixed</button>
      </div>
      {fixed && <div class="tools">{field("From", 0)}{field("To", 1)}</div>}
    </>
  );
}
