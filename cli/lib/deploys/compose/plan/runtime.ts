import { planLimits } from './limits.ts';
import { isRootUser } from '../../../../../src/dynos/containers/users.ts';
import { DYNO_SIZES, parseSize, DEFAULT_SIZE } from '../../../../../src/dyno-sizes.ts';
import { SECONDS_MAX, SECONDS_MIN } from '../../../../../src/ledger/health-checks/check-fields.ts';
import { QUANTITY_MAX } from '../../../../../src/ledger/apps/placement-rules.ts';
import type { Field } from '../file/field.ts';
import { splitWords } from '../file/words.ts';
import type { Planning, ServicePlan } from './plan-types.ts';
import { planDropped } from './privileges.ts';
import { BOOT_FALLBACK_SECONDS } from '../../../../../src/ledger/containers/boot-fallback.ts';

/** A size reserves its memory, whereas Compose's limit is only a ceiling. The next size would fit on few hosts. */

export function planProcess(
  service: Field,
  port: number | null,
  planning: Planning,
): Pick<ServicePlan, 'command' | 'settings' | 'hasBootLimit' | 'mayBeRoot'> {
  const words = (key: string): string[] | null => {
    const field = service.get(key);
    if (typeof field.value !== 'string') return field.value === null ? null : [...field.texts()];
    const split = splitWords(field);
    if (split.operator !== null)
      planning.note(
        field,
        `As in Compose, it ends before "${split.operator}". To use a shell, write sh -c "…"`,
      );
    return [...split.words];
  };
  const entrypoint = words('entrypoint');
  const user = service.get('user').text()?.replace(/:$/, '') || null;
  const grace = service.get('stop_grace_period').seconds();
  const bootSeconds = service.get('x-kith').get('boot_timeout').count();
  const settings = withoutNulls({
    port,
    user,
    entrypoint,
    working_dir: service.get('working_dir').text() || null,
    init: service.get('init').flag(),
    stop_signal: signalOf(service.get('stop_signal').text()),
    stop_timeout: grace === null ? null : Math.max(1, Math.ceil(grace)),
    boot_timeout: bootSeconds ?? BOOT_FALLBACK_SECONDS,
    shm_mib: service.get('shm_size').mebibytes() || null,
  });
  return {
    // Another entrypoint discards the image's command.
    command: words('command') ?? (entrypoint?.length ? [] : null),
    settings: { ...settings, ...planDropped(service), ...planLimits(service, planning) },
    ...(bootSeconds !== null && { hasBootLimit: true }),
    mayBeRoot: service.get('x-kith').get('root').flag() ?? isRootUser(user ?? ''),
  };
}

export function planCheck(field: Field): ServicePlan['check'] {
  const test = field.get('test');
  const [kind, ...words] = typeof test.value === 'string' ? ['CMD-SHELL', test.value] : test.texts();
  const seconds = (key: string): number | null => {
    const given = field.get(key).seconds();
    return given ? Math.min(Math.max(given, SECONDS_MIN), SECONDS_MAX) : null;
  };
  const timing = withoutNulls({
    interval: seconds('interval'),
    timeout: seconds('timeout'),
    start_period: seconds('start_period'),
    retries: field.get('retries').count() || null,
  });
  if (field.get('disable').flag() === true || kind === 'NONE') return { enabled: false };
  if (kind === undefined) return Object.keys(timing).length === 0 ? null : timing;
  if (kind !== 'CMD' && kind !== 'CMD-SHELL')
    throw test.invalid('a list must start with CMD, CMD-SHELL or NONE');
  // Docker's defaults, which are more patient than ours.
  return {
    command: kind === 'CMD' ? words : words.join(' '),
    interval: 30,
    timeout: 30,
    retries: 3,
    ...timing,
  };
}

export function planFormation(service: Field): Pick<ServicePlan, 'quantity' | 'size' | 'peer'> {
  const quantity = service.get('deploy').get('replicas').count() ?? service.get('scale').count();
  if (quantity !== null && quantity > QUANTITY_MAX)
    throw service.invalid(`expected at most ${QUANTITY_MAX} replicas, got ${quantity}`);
  return {
    quantity,
    size: planSize(service),
    peer: service.get('x-kith').get('peer').text(),
  };
}

function planSize(service: Field): string | null {
  const resources = service.get('deploy').get('resources');
  const fields = [
    service.get('mem_limit'),
    service.get('mem_reservation'),
    resources.get('limits').get('memory'),
    resources.get('reservations').get('memory'),
  ];
  const chosen = service.get('x-kith').get('size');
  if (chosen.value !== null) {
    const size = parseSize(chosen.mustText());
    if (size !== null) return size.name;
    throw chosen.invalid(
      `unknown size "${chosen.mustText()}"`,
      `Available sizes: ${DYNO_SIZES.map(({ name }) => name).join(', ')}`,
    );
  }
  // Any other size would override the limits.
  return fields.some((field) => field.mebibytes()) ? DEFAULT_SIZE.name : null;
}

/** In the order of their numbers, which differ on macOS and Windows. */
const LINUX_SIGNALS =
  'HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS';

function signalOf(text: string | null): string | null {
  const name = /^[1-9]\d*$/.test(text ?? '') ? LINUX_SIGNALS.split(' ')[Number(text) - 1] : undefined;
  return (name ?? text)?.toUpperCase().replace(/^(SIG)?/, 'SIG') ?? null;
}

function withoutNulls<T extends object>(fields: T): { [Key in keyof T]?: NonNullable<T[Key]> } {
  const given = Object.entries(fields).filter(([, value]) => value !== null);
  return Object.fromEntries(given) as { [Key in keyof T]?: NonNullable<T[Key]> };
}
