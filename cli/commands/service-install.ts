import { existsSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { ClusterResource } from '../../src/api/hosts/cluster.ts';
import { parseInvite } from '../../src/peer/invite-token.ts';
import { Client } from '../lib/api/client.ts';
import { resolveEndpoint } from '../lib/api/endpoint.ts';
import { joinCluster, readInvite } from '../lib/hosts/join-cluster.ts';
import { ApiError, CliError } from '../lib/line/cli-error.ts';
import { defineCommand, type CommandContext } from '../lib/line/command.ts';
import type { World } from '../lib/line/world.ts';
import type { Screen } from '../lib/print/screen.ts';
import { installHostPackages } from '../lib/hosts/service/host-packages.ts';
import { PACKAGE_MARK, PROGRAM_DIR } from '../../src/lib/settings/installation.ts';
import { DATA_DIR, PORTS_MARK, SYSTEMD_MARK } from '../lib/hosts/service/paths.ts';
import { installProgram } from '../lib/hosts/service/program-files.ts';
import { putFile } from '../lib/hosts/service/put-file.ts';
import {
  hasPeer,
  moveData,
  mustBeMovable,
  mustBeUnused,
  ownData,
} from '../lib/hosts/service/service-data.ts';
import {
  parseSettings,
  savedSettings,
  saveSettings,
  SETTING_FLAGS,
  settingsFile,
  type Settings,
} from '../lib/hosts/service/settings.ts';
import { logIn, sudoUser, type SudoUser } from '../lib/hosts/service/sudo-user.ts';
import { arePortsFree, settleStandardPorts } from '../lib/hosts/service/standard-ports.ts';
import { installUnit, isActive, mustManageService, startAgent } from '../lib/hosts/service/systemd.ts';
import { prepareWelcome, printWelcome } from '../lib/hosts/service/welcome.ts';
import { isSiteInvite } from '../../src/sites/link/invite-token.ts';
import { describeJoin, joinSite } from '../lib/sites/join-site.ts';
import { listFindings, readHostFacts, settingsFor } from '../lib/hosts/service/findings/findings.ts';
import { judgePlace, readPlaceFacts, type HostPlace } from '../../outside/host-place.ts';
import { raiseWatchLimit } from '../lib/hosts/service/watch-limit.ts';

export default defineCommand({
  flags: {
    join: { value: 'TOKEN', summary: 'token from `kith invite` or `kith sites:add`, or - for stdin' },
    from: { value: 'DIR', summary: 'data directory to take over (default: ~/.local/share/kith, if present)' },
    ...SETTING_FLAGS,
  },
  details: `Requires root and systemd. Copies Kith to ${PROGRAM_DIR}, creates the user kith and ${DATA_DIR}, starts the agent now and at every boot, and logs you in. A new cluster also serves apps on ports 80 and 443, if they are free, and builds its stack if the host has Docker. A new host on a rented server keeps the dashboard, the API and apps private, also if it joins. It ends with what it has found, such as a firewall or a missing Docker. You can run it again at any time. Dynos keep running unless a setting or the unit changes.`,
  examples: ['kith service:install', 'kith service:install --join TOKEN'],
  async run({ screen, commands, flags, world }) {
    const settings = parseSettings(flags);
    await mustManageService('service:install', flags);
    const invite = flags.join === undefined ? null : await readInvite(flags.join, world);
    const isBooted = existsSync(SYSTEMD_MARK);
    if (invite !== null && !isBooted)
      throw new CliError('Cannot join: systemd is not running', { hint: 'Boot this system first' });
    const user = await sudoUser(world.env);
    const from = flags.from === undefined ? earlierData(user, screen) : resolve(world.cwd, flags.from);
    const isNew = from === null && !hasPeer(DATA_DIR);
    const namesPorts = ['http', 'https', 'web-ports'].some((key) => key in settings);
    // Kith would otherwise take the ports when their program restarts.
    const yields = isNew && !namesPorts && invite !== null && !(await arePortsFree());
    // A system that is not booted may be an image for another place.
    const place: HostPlace = isBooted ? judgePlace(readPlaceFacts()) : { tag: 'home' };
    const chosen = isNew ? { ...savedSettings(DATA_DIR), ...settings } : settings;
    const isJoining = invite !== null && !isSiteInvite(invite);
    const defaults = isNew ? settingsFor(place, chosen) : {};
    const mustRestart = await install(
      from === DATA_DIR ? null : from,
      { ...defaults, ...chosen, ...(yields && { 'web-ports': 'off' }) },
      { screen, commands },
    );
    if (namesPorts || yields || isJoining) rmSync(PORTS_MARK, { force: true });
    else if (isNew) putFile(PORTS_MARK, '');
    const { cluster, arePortsTaken } = isBooted
      ? await start({ mustRestart, invite, user }, screen, world)
      : { cluster: null, arePortsTaken: false };
    const welcome =
      cluster &&
      (await prepareWelcome(localClient(world), cluster, screen, world.env).catch((error: Error) => {
        screen.warn(`${error.message}\nRun \`kith stack\` and \`kith dashboard\``);
        return null;
      }));
    const isSite = invite !== null && isSiteInvite(invite);
    const findings =
      cluster === null
        ? []
        : listFindings(await readHostFacts(place), { ...cluster, isSite }, savedSettings(DATA_DIR));
    if (screen.isJson)
      return screen.json({ data: DATA_DIR, settings: settingsFile(DATA_DIR), cluster, findings, ...welcome });
    if (cluster === null)
      return screen.line('systemd is not running. The agent will start when this system boots');
    screen.line(`${cluster.self.name} is ready. Its settings are in ${settingsFile(DATA_DIR)}`);
    if (yields || arePortsTaken)
      screen.line('Another program uses port 80 or 443, so apps are on port 8001 here');
    if (arePortsTaken) screen.line('Once both are free, run: kith cluster:set web-ports=80,443');
    printWelcome(screen, welcome, findings);
  },
});

/** The data of an agent that the user ran by hand, if the service should take it over. */
function earlierData(user: SudoUser | null, screen: Screen): string | null {
  const dir = user === null ? null : join(user.home, '.local/share/kith');
  if (dir === null || !hasPeer(dir)) return null;
  if (!hasPeer(DATA_DIR)) return dir;
  screen.warn(`The service uses the data in ${DATA_DIR}. The other peer's data in ${dir} stays where it is`);
  return null;
}

/** Returns whether a running service needs a full restart. */
async function install(
  from: string | null,
  settings: Settings,
  { screen, commands }: Pick<CommandContext, 'screen' | 'commands'>,
): Promise<boolean> {
  if (from !== null) await mustBeMovable(from);
  if (!(await isActive())) await mustBeUnused(DATA_DIR);
  process.umask(0o022);
  if (existsSync(PACKAGE_MARK)) screen.note(`Using the Debian package in ${PROGRAM_DIR}`);
  else
    await screen.progress(`Installing Kith in ${PROGRAM_DIR}`, () =>
      installProgram(commands, (text) => screen.warn(text)),
    );
  await installHostPackages(screen);
  raiseWatchLimit();
  if (from !== null) {
    await screen.progress(
      `Moving ${from} to ${DATA_DIR}`,
      () => moveData(from),
      (outcome) => outcome,
    );
    screen.note('Run `kith git:remote` again in the repositories that you push from on this host');
  }
  await ownData();
  const hasNewSettings = saveSettings(DATA_DIR, settings);
  return (await installUnit()) || hasNewSettings;
}

type Start = {
  readonly mustRestart: boolean;
  readonly invite: string | null;
  readonly user: SudoUser | null;
};

async function start(
  { mustRestart, invite, user }: Start,
  screen: Screen,
  world: World,
): Promise<{ readonly cluster: ClusterResource; readonly arePortsTaken: boolean }> {
  const api = localClient(world);
  await screen.progress('Starting the agent', () => startAgent(api, mustRestart));
  if (invite !== null && !isSiteInvite(invite))
    await screen.progress('Joining', (update) =>
      joinCluster(api, invite, world, update).catch((error: unknown) => unlessMember(error, api, invite)),
    );
  const arePortsTaken = await settleStandardPorts(api, screen);
  if (invite !== null && isSiteInvite(invite))
    await screen.progress('Joining', () => joinSite(api, invite, world), describeJoin);
  if (user !== null) {
    await screen
      .progress(`Logging in ${user.name}`, () => logIn(user, api, world))
      .catch((error: Error) => screen.warn(`${error.message}\nUse \`sudo kith\` on this host`));
  }
  return { cluster: await api.get('/kith/cluster'), arePortsTaken };
}

function localClient(world: World): Client {
  return new Client(resolveEndpoint({ host: undefined, data: DATA_DIR }, {}), world);
}

/** A repeated install finds the host in the invite's cluster already. */
async function unlessMember(error: unknown, api: Client, invite: string): Promise<void> {
  if (!(error instanceof ApiError) || error.id !== 'conflict') throw error;
  const { id, self, members } = await api.get('/kith/cluster');
  if (id === parseInvite(invite).cluster && members.some((member) => member.id === self.id)) return;
  throw new CliError(error.message, {
    hint: 'To discard them, run `sudo kith service:remove --delete-data` on that host and install again',
  });
}
