import type { DynoResource, UnplacedResource } from '../../../src/api/dynos/dyno.ts';
import type { Context } from '../line/context.ts';
import type { Paint } from '../print/paint.ts';
import { formatMoment } from '../print/time.ts';
import { serversOf } from '../data/databases/followers/read-status.ts';
import { warnOfOutages } from '../data/databases/followers/show-status.ts';

/** Dynos that could not be placed on any peer, with the reason. */
export type Unplaced = readonly { readonly dyno: string; readonly reason: string }[];

/** Whether a peer has claimed the dyno but cannot start it yet. Its reason is then listed in its place. */
export function isWaiting({ name, state }: DynoResource, unplaced: Unplaced): boolean {
  return state === 'starting' && unplaced.some(({ dyno }) => dyno === name);
}

/** Whether the dyno's wait may not end without help. */
export function isStuck({ starts_soon }: UnplacedResource): boolean {
  return starts_soon !== true;
}

export function unplacedState(entry: Unplaced[number], dynos: readonly DynoResource[], paint: Paint): string {
  return dynos.some((dyno) => isWaiting(dyno, [entry])) ? paint.yellow('waiting') : paint.red('unplaced');
}

/** Number of apps queried concurrently. */
const APPS_AT_ONCE = 8;

/** Shows the dynos of every app that the user may see, one line each. */
export async function listAll({
  api,
  screen,
  world,
}: Pick<Context, 'api' | 'screen' | 'world'>): Promise<void> {
  const apps = await api.get('/apps', { range: 'name ..; max=1000' });
  const all: {
    readonly app: string;
    readonly dynos: readonly DynoResource[];
    readonly unplaced: Unplaced;
  }[] = [];
  for (let at = 0; at < apps.length; at += APPS_AT_ONCE) {
    const some = apps.slice(at, at + APPS_AT_ONCE).map(async ({ name }) => {
      const path = encodeURIComponent(name);
      const [dynos, unplaced, servers] = await Promise.all([
        api.get(`/apps/${path}/dynos`),
        api.get(`/kith/apps/${path}/unplaced`),
        screen.isJson ? [] : serversOf(api, name),
      ]);
      warnOfOutages(screen, name, servers);
      return { app: name, dynos, unplaced };
    });
    all.push(...(await Promise.all(some)));
  }
  if (screen.isJson) return screen.json(all.flatMap(({ dynos }) => dynos));
  const rows = all.flatMap(({ app, dynos, unplaced }) => [
    ...dynos
      .filter((dyno) => !isWaiting(dyno, unplaced))
      .map(({ name, state, standby, updated_at, peer }) => [
        app,
        name,
        standby && screen.isForPerson ? `${state}, standby` : state,
        formatMoment(updated_at, world.now()),
        peer.name,
      ]),
    ...unplaced.map((each) => [app, each.dyno, unplacedState(each, dynos, screen.paint), each.reason, '']),
  ]);
  if (rows.length === 0) return screen.line('No dynos are running.');
  screen.table(['APP', 'DYNO', 'STATE', 'SINCE', 'PEER'], rows);
}
