import { join } from 'node:path';
import { seconds } from '../databases/verdict.ts';
import { openFirm, PATCH_STEPS } from '../patches/patches.ts';
import { print, type PlayOptions } from '../share-rounds.ts';
import { openStrangers, STRANGER_STEPS } from '../strangers/strangers.ts';
import { CHAIN_STEPS, openChain } from './chain.ts';
import { HOME_STEPS, openHome } from './home.ts';
import { MONTH_STEPS, openMonth } from './month.ts';
import type { Steps } from './steps.ts';
import { World } from './world.ts';

type Entry = {
  readonly name: string;
  readonly hosts: number;
  readonly round: { readonly about: string; readonly isFinal?: true };
  readonly play: (options: PlayOptions) => Promise<boolean>;
};

export const SITES_ROUNDS: readonly Entry[] = [
  {
    name: 'sites-chain',
    hosts: 6,
    round: { about: 'an office deploys to two shops, whose uplinks and boxes fail' },
    play: (options) => playSteps('sites-chain', openChain, CHAIN_STEPS, options),
  },
  {
    name: 'sites-month',
    hosts: 7,
    round: { about: 'an office repairs shops of one, two and three boxes, and is then lost itself' },
    play: (options) => playSteps('sites-month', openMonth, MONTH_STEPS, options),
  },
  {
    name: 'sites-home',
    hosts: 4,
    round: { about: 'a home behind NAT has an entrance and a backup site, and burns down' },
    play: (options) => playSteps('sites-home', openHome, HOME_STEPS, options),
  },
  {
    name: 'patches',
    hosts: 4,
    round: { about: "ten weeks of apt's patches reach apps, databases and a shop, and fill no disk" },
    play: (options) => playSteps('patches', openFirm, PATCH_STEPS, options),
  },
  {
    name: 'strangers',
    hosts: 3,
    round: { about: 'a rented server joins a home, and strangers reach only what its owner has published' },
    play: (options) => playSteps('strangers', openStrangers, STRANGER_STEPS, options),
  },
];

/** @returns how many rounds failed */
export async function playSites(entries: readonly Entry[], options: PlayOptions): Promise<number> {
  let failed = 0;
  for (const { play } of entries) if (!(await play(options))) failed += 1;
  return failed;
}

async function playSteps<Cast>(
  name: string,
  open: (world: World) => Promise<Cast>,
  steps: Steps<Cast>,
  { seed, logs }: PlayOptions,
): Promise<boolean> {
  await using world = await World.open(name, seed);
  const cast = await open(world);
  for (const [what, step] of Object.entries(steps)) {
    const since = performance.now();
    const { isOk, detail } = await step(cast).then(
      (figure) => ({ isOk: true, detail: figure }),
      (error: unknown) => ({ isOk: false, detail: String(error) }),
    );
    if (logs !== undefined) world.saveLogs(join(logs, name));
    const summary = `${name}: ${what} (${seconds(performance.now() - since)})`;
    if (!print(isOk, summary, typeof detail === 'string' ? detail.split('\n') : [])) return false;
  }
  return true;
}
