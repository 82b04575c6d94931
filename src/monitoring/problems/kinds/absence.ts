import { RECONNECT_MS } from '../../notifications/watch.ts';
import { DOWN_MS, URGENT_MS, type HostEffect } from '../alarm-rules.ts';
import type { Description, Given } from '../problem-types.ts';
import { forecastText, type Forecast, type WaitingVolume } from '../takeover-forecast.ts';
import { CUT_OFF_HINT, cutOffFrom, listed } from './shared.ts';
import { START_AGENT } from '../../../data/backups/takeover-evidence.ts';

type Absence = Given<
  'host' | 'peer' | 'state',
  {
    isDown: boolean;
    hasVolumes: boolean;
    isInMinority: boolean;
    /** Says that this host is probably the one that is cut off. */
    cutOff: string | null;
    /** Says that the host's router answers. */
    stillOn: string | null;
    effects: readonly HostEffect[];
    waiting: readonly WaitingVolume[];
  }
>;

/** Describes a silent host with all that follows from it, in the same words for `doctor` and for notifications. */
export function absenceText(given: Absence): Description {
  const { host, peer, state, isDown, cutOff, stillOn, effects, waiting } = given;
  const apps = unique([...effects.flatMap((each) => each.apps ?? []), ...waiting.map(({ app }) => app)]);
  const detail = sentences(
    stillOn ?? cutOff,
    apps.length > 0 && `This affects ${listed(apps)}`,
    ...(cutOff === null ? forecastsOf(waiting) : []),
    ...unique(effects.flatMap(({ note }) => note ?? [])),
  );
  const check = `${stillOn === null ? 'Check its power, network and agent' : START_AGENT}. ${recoverAdvice(given) ?? 'See `kith doctor`'}`;
  return {
    about: peer,
    what: `Host "${host}" is ${state}`,
    hint: 'It may be restarting or disconnected. Check again in a moment',
    ...(state === 'restarting' && {
      hint: 'Its agent is restarting or busy, and its apps keep running. Check again in a moment',
    }),
    ...(isDown && {
      severity: 'error',
      detail,
      ...evidenceOf(given),
      ...adviceOf(given),
    }),
    effects,
    holdMs: holdOf(given),
    notice: {
      title: `Host "${host}" is down`,
      text: sentences(detail, cutOff === null ? check : CUT_OFF_HINT),
      hosts: [host],
      apps,
      covers: unique(effects.map(({ event }) => event)),
    },
  };
}

/** Replaces "is down" if this peer has reason to doubt that. */
function evidenceOf({
  host,
  cutOff,
  stillOn,
  effects,
  waiting,
}: Absence): Pick<Description, 'what' | 'detail'> | null {
  if (stillOn === null) return cutOff === null ? null : { what: cutOffFrom(cutOff, [host]), detail: null };
  const changing = waiting.filter(({ forecast }) => cutOff === null && forecast.tag !== 'command');
  const failovers = effects.flatMap(({ event, note }) => (event === 'database.failover' ? (note ?? []) : []));
  return { what: stillOn, detail: sentences(...forecastsOf(changing), ...unique(failovers)) };
}

/** The step that loses nothing, and at most one command. Retiring the host is offered once no copy waits to take over. */
function adviceOf(given: Absence): Pick<Description, 'hint' | 'remedy'> {
  const { host, peer, hasVolumes, cutOff, stillOn } = given;
  if (cutOff !== null) return { hint: stillOn === null ? CUT_OFF_HINT : START_AGENT };
  const recover = recoverAdvice(given);
  const retire = `If the host is gone for good, run \`kith peers:${hasVolumes ? 'replace' : 'remove'} ${host}\``;
  const remedy = { type: 'retire_host', peer } as const;
  const guide = hasVolumes && 'For other ways to go on, see `kith help docs/trouble/dead-host.md`';
  return {
    hint:
      stillOn === null
        ? sentences('Start the host or its agent, which loses nothing', recover ?? sentences(retire, guide))
        : sentences(START_AGENT, recover),
    remedy: recover === null ? remedy : { ...remedy, take_over: true },
  };
}

function recoverAdvice({ host, stillOn, effects, waiting }: Absence): string | null {
  if (waiting.length === 0 && !effects.some(({ hasCopy }) => hasCopy === true)) return null;
  const when = stillOn === null ? 'If it is off and will not start' : 'If you cannot';
  return `${when}, \`kith peers:recover ${host}\` goes on with the copies, without the last writes`;
}

function holdOf({ isDown, isInMinority, effects, waiting }: Absence): number {
  // Such a sender waits for the rest of the time after it has probed the receiver.
  if (isInMinority) return DOWN_MS - RECONNECT_MS;
  const isUrgent =
    waiting.some(({ forecast }) => forecast.tag !== 'command') ||
    effects.some(({ event }) => event === 'database.failover');
  return isDown && isUrgent ? URGENT_MS : DOWN_MS;
}

/** Volumes whose takeovers are less than a minute apart share a sentence, with the earliest time. */
function forecastsOf(waiting: readonly WaitingVolume[]): readonly string[] {
  const groups: { readonly forecast: Forecast; readonly apps: string[] }[] = [];
  for (const { app, forecast } of waiting.toSorted((a, b) => msOf(a.forecast) - msOf(b.forecast))) {
    const group = groups.find(
      (each) => each.forecast.tag === forecast.tag && msOf(forecast) - msOf(each.forecast) < 60_000,
    );
    if (group === undefined) groups.push({ forecast, apps: [app] });
    else group.apps.push(app);
  }
  return groups.map(
    ({ forecast, apps }) =>
      `The live ${apps.length > 1 ? 'copies' : 'copy'} of ${listed(unique(apps))} ${forecastText(forecast)}`,
  );
}

function msOf(forecast: Forecast): number {
  return forecast.tag === 'time' ? forecast.inMs : 0;
}

function unique(names: readonly string[]): readonly string[] {
  return [...new Set(names)].sort();
}

function sentences(...parts: readonly (string | false | null)[]): string {
  return parts.filter(Boolean).join('. ');
}
