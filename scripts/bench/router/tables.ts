import type { Finding } from '../report.ts';
import { digits, spread, summarize } from '../stats.ts';
import type { RateName, Round } from './round.ts';

export type Totals = {
  readonly idleMB: number;
  readonly idleTlsKB: number;
  /** Log lines that did not reach the agent. */
  readonly dropped: number;
};

/** One list per round, with one value per proxy. */
type Samples = readonly (readonly number[])[];

const NAMES = ['Kith', 'nginx', 'HAProxy', 'Caddy'];
type Aim = { readonly name: RateName; readonly title: string; readonly aim: number };

const RATES: readonly { name: RateName; title: string; aim: number }[] = [
  { name: 'keepAlive', title: 'minimal GET', aim: 1 },
  { name: 'far', title: 'through another peer', aim: 0.6 },
  { name: 'fresh', title: 'new connections', aim: 0.8 },
];

export function report(rounds: readonly Round[], totals: Totals): Finding {
  const p99 = rounds.map((round) => round.p99Us);
  const added = rounds.map((round) => round.addedUs);
  const addedAsleep = rounds.map((round) => round.addedAsleepUs);
  const cores = rounds.every((round) => round.isAwake) ? 'were' : 'could not be';
  const body = [
    `Rounds: ${rounds.length}. The cores ${cores} kept awake. Medians, with the range in parentheses. An asterisk means that the other core was the limit.`,
    '',
    `| | ${NAMES.join(' | ')} | Kith ÷ nginx | Kith ÷ HAProxy | Kith ÷ Caddy |`,
    `${'| --- '.repeat(8)}|`,
    ...RATES.flatMap(({ name, title }) => [
      row(`${title}, requests/s`, ratesOf(rounds, name, 'wall'), (at) => isLoadBound(rounds, name, at)),
      row('… per second of CPU time', ratesOf(rounds, name, 'cpu')),
    ]),
    row("p99 at 70 % of nginx's peak, µs", p99),
    row('unloaded latency added, µs', added),
    row('… while idle cores may sleep', addedAsleep),
    '',
    '| Kith | |',
    '| --- | --- |',
    `| memory with 10,000 idle connections without TLS | ${digits(totals.idleMB)} MB |`,
    `| memory added by each idle TLS connection | ${digits(totals.idleTlsKB)} KB |`,
    `| log lines dropped | ${totals.dropped} |`,
  ].join('\n');
  const aims = [
    rateAim(rounds, { name: 'keepAlive', title: 'minimal GET', aim: 3 }, 3),
    ...RATES.map((rate) => rateAim(rounds, rate, 1)),
    ceilingAim("p99: at most 1 × nginx's", ratios(p99, 1), 1),
    addedAim('at most 100 µs added', added),
    addedAim('at most 100 µs added while idle cores may sleep', addedAsleep),
    { aim: '10,000 idle connections without TLS within 100 MB', isMet: totals.idleMB <= 100 },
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

function ratesOf(rounds: readonly Round[], name: RateName, clock: 'wall' | 'cpu'): Samples {
  return rounds.map((round) => round[name].map((rate) => rate[clock]));
}

function isLoadBound(rounds: readonly Round[], name: RateName, at: number): boolean {
  return rounds.filter((round) => round[name][at]?.isLoadBound).length > rounds.length / 2;
}

function medianAt(samples: Samples, at: number): number {
  return summarize(samples.map((values) => values[at] ?? NaN)).median;
}

function ratios(samples: Samples, rival: number): readonly number[] {
  return samples.map((values) => (values[0] ?? NaN) / (values[rival] ?? NaN));
}
