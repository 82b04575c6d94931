import { render, type VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type uPlot from 'uplot';
import type { EventRow } from '../../src/api/monitoring/event.ts';
import type { Series } from '../../src/monitoring/metrics/series-types.ts';
import { formatMoment, UNKNOWN } from '../lib/format.ts';
import { plainWords } from '../lib/plain-words.ts';
import { spanOf, type Span } from '../lib/plot-times.ts';
import { useStore } from '../lib/store.ts';
import type { Unit } from '../lib/units.ts';
import { openChart } from './chart.ts';
import { theme } from './theme.tsx';

/** What the plots of a page share. Times are wall ms. */
export type Timeline = {
  readonly times: readonly number[];
  readonly events: readonly EventRow[];
  readonly chosen: number | null;
  readonly choose: (time: number | null) => void;
};

type Props = {
  readonly title: string;
  readonly timeline: Timeline;
  readonly lines: Readonly<Record<string, Series | undefined>>;
  /** The name of the line that is a limit. */
  readonly limit?: string;
  /** The name of the line that counts failures. */
  readonly failures?: string;
  readonly unit: Unit;
};

const COLOURS = ['green', 'blue', 'amber', 'red'];
const STEPS: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  ArrowRight: 1,
  ArrowUp: 1,
  Home: -Infinity,
  End: Infinity,
};

/** Values over time. For keyboards and screen readers, the plot is a slider that reads out one moment. */
export function Plot({ title, timeline, lines, limit, failures, unit }: Props): VNode {
  const { times, chosen, choose } = timeline;
  const box = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot | null>(null);
  const [cursor, setCursor] = useState<number | null>(null);
  const [marks] = useState(() => document.createElement('div'));
  const colours = useStore(theme);
  useLayoutEffect(() => {
    const swatches = [...(box.current?.parentElement?.querySelectorAll('.swatch') ?? [])];
    chart.current = box.current && openChart(box.current, { swatches, unit, onCursor: setCursor });
    chart.current?.over.prepend(marks);
    return () => chart.current?.destroy();
  }, [colours]);
  useLayoutEffect(
    () =>
      chart.current?.setData([
        times.map((time) => time / 1_000),
        ...Object.values(lines).map((line) => times.map((_, at) => line?.[at] ?? null)),
      ]),
    [times, colours],
  );
  useLayoutEffect(() => render(<Marks {...timeline} />, marks), [timeline]);

  const last = times.length - 1;
  const at = Math.min(cursor ?? times.findLastIndex((time) => time < (chosen ?? Infinity)) + 1, last);
  const moment = at === last ? 'now' : formatMoment(times[at] ?? 0);
  const values = Object.entries(lines).map(([name, line]) => [
    name,
    line?.[at] == null ? UNKNOWN : unit.format(line[at]),
  ]);
  const highest = Math.max(
    ...Object.entries(lines).flatMap(([name, line = []]) =>
      name === limit ? [] : line.map((value) => value ?? 0),
    ),
  );
  const pick = (): void => choose(times[chart.current?.cursor.idx ?? at] ?? null);
  const step = (event: KeyboardEvent): void => {
    if (event.key === 'Enter') pick();
    const by = STEPS[event.key];
    if (by === undefined) return;
    event.preventDefault();
    const time = times[Math.max(0, Math.min(at + by, last))] ?? 0;
    chart.current?.setCursor({ left: chart.current.valToPos(time / 1_000, 'x'), top: 0 });
  };
  return (
    <div class="card plot">
      <div class="row spread">
        <h3>
          {title} {highest > 0 && <small class="muted">up to {unit.format(highest)}</small>}
        </h3>
        <span class="muted">{moment}</span>
      </div>
      <ul class="row">
        {values.map(([name, value], index) => (
          <li>
            <span
              class={name === limit || name === failures ? 'swatch dashed' : 'swatch'}
              style={{
                color: `var(--${name === limit ? 'muted' : name === failures ? 'red' : COLOURS[index]})`,
              }}
            />
            {name} <b>{value}</b>
          </li>
        ))}
      </ul>
      <div
        ref={box}
        class="canvas"
        role="slider"
        tabIndex={0}
        aria-label={title}
        aria-valuemin={0}
        aria-valuemax={last}
        aria-valuenow={at}
        aria-valuetext={`${moment}: ${values.map((pair) => pair.join(' ')).join(', ')}`}
        onKeyDown={step}
        onClick={pick}
      />
    </div>
  );
}

function Marks({ times, events, chosen }: Timeline): VNode {
  const [first = 0, last = 0] = [times[0], times.at(-1)];
  const percent = (time: number): number => 100 * Math.max(0, Math.min(1, (time - first) / (last - first)));
  const place = ({ from, to }: Span): Record<string, string> => ({
    left: `${percent(from)}%`,
    width: `${percent(to) - percent(from)}%`,
  });
  return (
    <>
      {events.map((event) => (
        <span
          key={event.id}
          class={`plot-mark ${event.type}`}
          title={[plainWords(event.message), event.commit_description ?? []].flat().join(' · ')}
          style={place(spanOf(event))}
        >
          {event.type !== 'outage' && <span class={`event-sign ${event.type}`} />}
        </span>
      ))}
      {chosen !== null && chosen >= first && (
        <span class="plot-mark chosen" style={place({ from: chosen, to: chosen })} />
      )}
    </>
  );
}
