import type { EndedDataResource } from '../../../src/api/data/ended-data.ts';
import { poll } from '../api/poll.ts';
import type { Context } from '../line/context.ts';

/** A deploy may still wait for its release command, and a copy of 1 GB takes its time. */
const TRASHED_MS = 180_000;

/**
 * Says what happens to the data that the app's dynos have outside volumes, after a change that ends them. Asking first
 * would delay the change. Never fails, because the change is saved.
 * @param began the `performance.now()` before the change; by default, the time of the newest release
 * @param isEnded picks the dynos that the change ends, by their type and index
 */
export async function warnOfEndedData(
  context: Context,
  began?: number,
  isEnded: (type: string, index: number) => boolean = () => true,
): Promise<readonly EndedDataResource[]> {
  const agoMs = began === undefined ? undefined : performance.now() - began;
  const found = (await readEnded(context, agoMs)).filter(({ dyno }) => {
    const [type = '', index] = dyno.split('.');
    return isEnded(type, Number(index));
  });
  for (const { lines } of found) context.screen.warn(lines.join('\n'));
  return found;
}

/** For `ps:restart` and `ps:stop`, which take a dyno, a process type, or nothing for all. */
export function isTarget(target: string | undefined): (type: string, index: number) => boolean {
  return (type, index) => [undefined, type, `${type}.${index}`].includes(target);
}

/** A command names a dyno's copy before that dyno has stopped, so its restore may have to wait. */
export async function untilTrashed(context: Context, id: string): Promise<void> {
  const { screen, world } = context;
  if (!/^[0-9a-f]{10}$/.test(id)) return;
  const pending = async (): Promise<EndedDataResource | undefined> =>
    (await readEnded(context, 0)).find(({ copy, state }) => copy === id && state === 'pending');
  const dyno = (await pending())?.dyno;
  if (dyno === undefined) return;
  // One empty answer may only mean that the dyno's host was slow.
  let empty = 0;
  const hasEnded = async (): Promise<true | null> => {
    empty = (await pending()) === undefined ? empty + 1 : 0;
    return empty > 1 ? true : null;
  };
  await screen.progress(`Waiting until ${dyno} has stopped`, () =>
    poll(hasEnded, {
      everyMs: world.pollMs,
      withinMs: TRASHED_MS,
      lateMessage: `${dyno} still runs, so its data is not in the trash`,
      hint: `To keep its data now, run \`kith volumes:create data --from ${dyno} -a APP\``,
    }),
  );
}

async function readEnded(context: Context, agoMs: number | undefined): Promise<readonly EndedDataResource[]> {
  const app = encodeURIComponent(await context.app());
  const query = agoMs === undefined ? '' : `seconds=${(agoMs / 1_000).toFixed(3)}`;
  return context.api.get(`/kith/apps/${app}/unkept-data/ended?${query}`).catch(() => []);
}
