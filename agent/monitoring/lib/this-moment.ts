import { uptime } from 'node:os';
import type { Moment } from '../../../src/monitoring/metrics/series-types.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';

const boot = textOrEmpty('/proc/sys/kernel/random/boot_id') || null;

export function thisMoment(): Moment {
  return { boot, uptimeSeconds: uptime(), wallMs: Date.now() };
}
