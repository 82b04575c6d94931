// Prometheus' text format 0.0.4. https://prometheus.io/docs/instrumenting/exposition_formats/
export const EXPOSITION_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

export type Labels = Readonly<Record<string, string>>;

/** Points with an unknown value are left out. `suffix` is for the parts of a histogram. */
export type Point = { readonly labels: Labels; readonly value: number | null; readonly suffix?: string };

/** Formats one metric. By Prometheus' convention, the names of counters end in `_total`. */
export function family(name: string, help: string, points: readonly Point[]): string {
  const lines = points.flatMap(({ labels, value, suffix = '' }) =>
    value === null ? [] : [`${name}${suffix}{${formatLabels(labels)}} ${value}\n`],
  );
  if (lines.length === 0) return '';
  const plain = name.endsWith('_total') ? 'counter' : 'gauge';
  const type = points[0]?.suffix === undefined ? plain : 'histogram';
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`;
}

function formatLabels(labels: Labels): string {
  return Object.keys(labels)
    .map((name) => `${name}="${escaped(labels[name] ?? '')}"`)
    .join(',');
}

/** Tests first, because a scrape has about 70 values per app and peer, and hardly any needs escaping. */
function escaped(value: string): string {
  return /["\\\n]/.test(value) ? value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n') : value;
}
