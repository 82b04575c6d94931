import { z } from 'zod';
import type { HealthCheck } from '../../ledger/health-checks/check-types.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { limitedMs, limitedRetries } from '../../ledger/health-checks/check-fields.ts';

const nanoseconds = z
  .number()
  .transform((ns) => ns / 1e9)
  .nullish();
/** @see https://github.com/moby/moby/blob/master/daemon/health.go */
const shape = z.object({
  Shell: z.array(z.string()).nullish(),
  Healthcheck: z.object({
    Test: z.array(z.string()),
    Interval: nanoseconds,
    Timeout: nanoseconds,
    StartPeriod: nanoseconds,
    Retries: z.int().nullish(),
  }),
});

/**
 * Records an image's HEALTHCHECK for `web`, or else for the only process type. A worker that shares the image would
 * fail a check that was written for the server.
 * @param config the `config` field of the image's configuration
 * @param types the process types that run the image
 */
export function imageChecks(config: unknown, types: readonly string[]): Pick<SlugRef, 'imageChecks'> {
  const check = checkOf(config);
  const [type, other] = types.includes('web') ? ['web'] : types.filter((each) => each !== 'release');
  return check === null || type === undefined || other !== undefined
    ? {}
    : { imageChecks: { [type]: check } };
}

function checkOf(config: unknown): HealthCheck | null {
  const { data } = shape.safeParse(config);
  if (data === undefined) return null;
  const { Test, Interval, Timeout, StartPeriod, Retries } = data.Healthcheck;
  const [form, ...words] = Test;
  if (words.length === 0 || (form !== 'CMD' && form !== 'CMD-SHELL')) return null;
  const shell = data.Shell?.length ? data.Shell : ['/bin/sh', '-c'];
  return {
    probe: { tag: 'command', command: form === 'CMD' ? words : [...shell, ...words] },
    intervalMs: limitedMs(Interval, 30),
    timeoutMs: limitedMs(Timeout, 30),
    retries: limitedRetries(Retries),
    startPeriodMs: limitedMs(StartPeriod, 0),
  };
}
