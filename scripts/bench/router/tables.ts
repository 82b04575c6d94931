import type { Finding } from '../report.ts';
import { digits, summarize } from '../stats.ts';
import type { RateName, Round } from './round.ts';

export type Totals = {
  readonly idleMB: number;
  readonly idleTlsKB: number;
  readonly bodyMiB: number;
  /** Requests in the cluster's metrics. */
  readonly counted: number;
  /** Log lines that did not reach the agent. */
  readonly dropped: number;
};

/** One list per round, with one value per proxy. */
type Samples = readonly (readonly number[])[];

const NAMES = ['Kith', 'nginx', 'HAProxy', 'Caddy'];
type Aim = { readonly name: RateName; readonly title: string; readonly aim: number };

const RATES: readonly { name: RateName; title: string; unit: string; aim: number | null }[] = [
  { name: 'keepAlive', title: 'keep-alive', unit: 'requests', aim: 1 },
  { name: 'forwarded', title: 'keep-alive without the shortcut', unit: 'requests', aim: null },
  { name: 'post', title: 'POST', unit: 'requests', aim: null },
  { name: 'far', title: 'through another peer', unit: 'requests', aim: 0.6 },
  { name: 'fresh', title: 'new connections', unit: 'requests', aim: 0.8 },
  { name: 'download', title: 'download', unit: 'MiB', aim: 0.9 },
  { name: 'upload', title: 'upload', unit: 'MiB', aim: 0.9 },
];

export function report(rounds: readonly Round[], totals: Totals): Finding {
  const p99 = rounds.map((round) => round.tails.map((tail) => tail.overallUs));
  const typicalP99 = rounds.map((round) => round.tails.map((tail) => tail.typicalUs));
  const added = rounds.map((round) => round.addedUs);
  const addedAsleep = rounds.map((round) => round.addedAsleepUs);
  const cores = rounds.every((round) => round.isAwake) ? 'were' : 'could not be';
  const sliced = rounds.map((round) => round.slicedKeepAlive);
  const together = rounds.map((round) => round.doubleCost.together);
  const apart = rounds.map((round) => round.doubleCost.apart);
  const growthMB = Math.max(...rounds.map((round) => round.growthMB));
  const body = [
    `Rounds: ${rounds.length}. The cores ${cores} kept awake. Medians, with the range in parentheses. An asterisk means that the other core was the limit.`,
    '',
    `| | ${NAMES.join(' | ')} | Kith ÷ nginx | Kith ÷ HAProxy | Kith ÷ Caddy |`,
    `${'| --- '.repeat(8)}|`,
    ...RATES.flatMap(({ name, title, unit }) => [
      row(`${title}, ${unit}/s`, ratesOf(rounds, name, 'wall'), (at) => isLoadBound(rounds, name, at)),
      row('… per second of CPU time', ratesOf(rounds, name, 'cpu')),
    ]),
    row("p99 at 70 % of nginx's peak, µs", p99),
    row('… in the median turn', typicalP99),
    row('unloaded latency added, µs', added),
    row('… while idle cores may sleep', addedAsleep),
    '',
    '| A bare relay in Node | Floor | Floor ÷ nginx | Kith ÷ floor |',
    '| --- | --- | --- | --- |',
    floorRow('keep-alive, requests per second of CPU time', ratesOf(rounds, 'keepAlive', 'cpu')),
    floorRow('new connections, requests per second of CPU time', ratesOf(rounds, 'fresh', 'cpu')),
    floorRow('download, MiB per second of CPU time', ratesOf(rounds, 'download', 'cpu')),
    floorRow('upload, MiB per second of CPU time', ratesOf(rounds, 'upload', 'cpu')),
    floorRow('p99, µs', p99),
    floorRow('… in the median turn', typicalP99),
    floorRow('unloaded latency added, µs', added),
    floorRow('… while idle cores may sleep', addedAsleep),
    '',
    '| Kith | |',
    '| --- | --- |',
    `| keep-alive in alternating slices, requests per CPU time ÷ nginx | ${spread(sliced)} |`,
    `| CPU time per request, two processes ÷ one: serving in turn | ${spread(apart)} |`,
    `| … serving at once on one core | ${spread(together)} |`,
    `| … serving at once, ÷ two separate routers on that core | ${spread(rounds.map((round) => round.doubleCost.overSeparate))} |`,
    `| … two bare relays at once ÷ one | ${spread(rounds.map((round) => round.doubleCost.floor))} |`,
    `| memory with 10,000 idle connections without TLS | ${digits(totals.idleMB)} MB |`,
    `| memory added by each idle TLS connection | ${digits(totals.idleTlsKB)} KB |`,
    `| largest growth during a ${totals.bodyMiB} MiB body | ${digits(growthMB)} MB |`,
    `| the agent's CPU time per log line, µs | ${spread(rounds.map((round) => round.agentUsPerLine))} |`,
    `| requests in the metrics | ${totals.counted} |`,
    `| log lines dropped | ${totals.dropped} |`,
  ].join('\n');
  const aims = [
    rateAim(rounds, { name: 'keepAlive', title: 'keep-alive', aim: 3 }, 3),
    {
      aim: 'keep-alive in alternating slices: at least 1 × nginx',
      found: `${digits(summarize(sliced).median)} by CPU time`,
      isMet: summarize(sliced).median >= 1,
    },
    ...RATES.flatMap(({ name, title, aim }) =>
      aim === null ? [] : [rateAim(rounds, { name, title, aim }, 1)],
    ),
    ceilingAim("p99: at most 1 × nginx's", ratios(p99, 1), 1),
    addedAim('at most 100 µs added', added),
    addedAim('at most 100 µs added while idle cores may sleep', addedAsleep),
    doubleAim('in turn', apart),
    doubleAim('at once on one core', together),
    { aim: '10,000 idle connections without TLS within 100 MB', isMet: totals.idleMB <= 100 },
    { aim: 'flat memory: a large body adds less than 64 MB', isMet: growthMB < 64 },
    { aim: 'no log line dropped', isMet: totals.dropped === 0 },
  ];
  return { body, aims };
}

/** Wall time says little about a proxy that waited for the other core, so CPU time decides then. */
function rateAim(
  rounds: readonly Round[],
  { name, title, aim }: Aim,
  rival: number,
): Finding['aims'][number] {
  const clock = [0, rival].some((at) => isLoadBound(rounds, name, at)) ? 'cpu' : 'wall';
  const { median } = summarize(ratios(ratesOf(rounds, name, clock), rival));
  const found = `${digits(median)} by ${clock === 'cpu' ? 'CPU' : 'wall'} time`;
  return {
    aim: `${title}: at least ${aim} × ${NAMES[rival]}`,
    found,
    isMet: Number.isFinite(median) && median >= aim,
  };
}

function doubleAim(how: string, costs: readonly number[]): Finding['aims'][number] {
  return ceilingAim(`two processes ${how}: at most 1.08 × the CPU time per request`, costs, 1.08);
}

function addedAim(aim: string, samples: Samples): Finding['aims'][number] {
  const us = medianAt(samples, 0);
  return { aim, found: digits(us), isMet: us <= 100 };
}

function ceilingAim(aim: string, values: readonly number[], max: number): Finding['aims'][number] {
  const { median } = summarize(values);
  return { aim, found: digits(median), isMet: median <= max };
}

function row(title: string, samples: Samples, isMarked?: (at: number) => boolean): string {
  const values = NAMES.map(
    (_, at) => `${digits(medianAt(samples, at))}${isMarked?.(at) === true ? ' \\*' : ''}`,
  );
  return `| ${[title, ...values, ...[1, 2, 3].map((at) => spread(ratios(samples, at)))].join(' | ')} |`;
}

function floorRow(title: string, samples: Samples): string {
  const floor = NAMES.length;
  const cells = [
    digits(medianAt(samples, floor)),
    spread(ratios(samples, 1, floor)),
    spread(ratios(samples, floor)),
  ];
  return `| ${title} | ${cells.join(' | ')} |`;
}

function ratesOf(rounds: readonly Round[], name: RateName, clock: 'wall' | 'cpu'): Samples {
  return rounds.map((round) => round[name].map((rate) => rate[clock]));
}

function isLoadBound(rounds: readonly Round[], name: RateName, at: number): boolean {
  return rounds.filter((round) => round[name][at]?.isLoadBound).length > rounds.length / 2;
}

function medianAt(samples: Samples, at: number): number {
  return summarize(samples.map((values) => values[at] ?? NaN)).median;
}

function ratios(samples: Samples, rival: number, own = 0): readonly number[] {
  return samples.map((values) => (values[own] ?? NaN) / (values[rival] ?? NaN));
}

function spread(values: readonly number[]): string {
  const { min, median, max } = summarize(values);
  if (values.length === 1) return digits(median);
  return `${digits(median)} (${digits(min)} to ${digits(max)})`;
}
