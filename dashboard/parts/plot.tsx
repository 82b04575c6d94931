import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type uPlot from 'uplot';
import type { MetricsFrame } from '../../src/api/monitoring/metrics.ts';
import { UNKNOWN } from '../lib/format.ts';
import { useStore } from '../lib/store.ts';
import { openChart } from './chart.ts';
import { theme } from './theme.tsx';
import type { Series } from '../../src/monitoring/metrics/series-types.ts';

type Props = {
  readonly title: string;
  readonly frame: MetricsFrame;
  readonly lines: Readonly<Record<string, Series>>;
  readonly format: (value: number) => string;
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
export function Plot({ title, frame, lines, format }: Props): VNode {
  const box = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot | null>(null);
  const [cursor, setCursor] = useState<number | null>(null);
  const times = useMemo(() => timesOf(frame, Date.now()), [frame]);
  const colours = useStore(theme);
  useLayoutEffect(() => {
    const swatches = [...(box.current?.parentElement?.querySelectorAll('.swatch') ?? [])];
    chart.current = box.current && openChart(box.current, { swatches, format, onCursor: setCursor });
    return () => chart.current?.destroy();
  }, [colours]);
  useLayoutEffect(
    () => chart.current?.setData([times, ...Object.values(lines).map((line) => [...line])]),
    [times, colours],
  );

  const last = frame.points - 1;
  const at = Math.min(cursor ?? last, last);
  const moment =
    at === last ? 'now' : new Date((times[at] ?? 0) * 1_000).toLocaleTimeString('en', { hourCycle: 'h23' });
  const values = Object.entries(lines).map(([name, line]) => [
    name,
    line[at] == null ? UNKNOWN : format(line[at]),
  ]);
  const step = (event: KeyboardEvent): void => {
    const by = STEPS[event.key];
    if (by === undefined) return;
    event.preventDefault();
    const time = times[Math.max(0, Math.min(at + by, last))] ?? 0;
    chart.current?.setCursor({ left: chart.current.valToPos(time, 'x'), top: 0 });
  };
  return (
    <div class="card plot">
      <div class="row spread">
        <h3>{title}</h3>
        <span class="muted">{moment}</span>
      </div>
      <ul class="row">
        {values.map(([name, value], index) => (
          <li>
            <span class="swatch" style={{ color: `var(--${COLOURS[index]})` }} />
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
      />
    </div>
  );
}

function timesOf({ points, step_seconds }: MetricsFrame, now: number): number[] {
  return Array.from({ length: points }, (_, index) => now / 1_000 - (points - 1 - index) * step_seconds);
}
