import type { HealthChecksResource } from '../../../src/api/dynos/health-check.ts';
import { describeCheck } from '../../../src/api/dynos/describe-check.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';
import type { Screen } from '../print/screen.ts';

export const TYPE_ARG = { type: { is: 'required', summary: 'process type, such as web' } } as const;

export function checkPath(app: string, type: string): `/kith/apps/${string}/health-checks/${string}` {
  return `/kith/apps/${encodeURIComponent(app)}/health-checks/${encodeURIComponent(type)}`;
}

export function printChecks(screen: Screen, all: readonly HealthChecksResource[]): void {
  screen.table(
    ['TYPE', 'FROM', 'INTERVAL', 'TIMEOUT', 'RETRIES', 'START PERIOD', 'CHECK'],
    all.flatMap(rowsOf),
  );
}

function rowsOf({ type, source, has_setting: hasSetting, checks }: HealthChecksResource): string[][] {
  const from = [...new Set([source ?? [], hasSetting ? 'setting' : []].flat())].join(', ');
  if (checks.length === 0) return [[type, from, '', '', '', '', source === null ? 'none' : 'off']];
  return checks.map((check) => [
    type,
    from,
    `${check.interval}s`,
    `${check.timeout}s`,
    String(check.retries),
    `${check.start_period}s`,
    `${visibleText(describeCheck(check))}${check.start_only ? ' (only at the start)' : ''}`,
  ]);
}
