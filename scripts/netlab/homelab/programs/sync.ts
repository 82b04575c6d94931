import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startBeside } from '../../servers.ts';
import { until } from '../../until.ts';
import { mustHold, type Home, type Program } from '../home.ts';

type Side = (home: Home, path: string, ...args: readonly string[]) => Promise<string>;

const APP = 'sync-syncthing';
const KEY = ['-H', 'X-API-Key: lab'];
const OPTIONS = {
  globalAnnounceEnabled: false,
  relaysEnabled: false,
  natEnabled: false,
  reconnectionIntervalS: 5,
};

const server: Side = (home, path, ...args) => home.visit(APP, `/rest/${path}`, ...KEY, ...args);
const laptop: Side = (home, path, ...args) =>
  home.curl(...KEY, ...args, `http://127.0.0.1:8384/rest/${path}`);

export const sync: Program = {
  about: 'Syncthing finds the laptop by local discovery, and takes its files',
  programs: ['syncthing'],
  keeper: APP,
  async setUp(home) {
    const flags = [
      `--home=${home.folder('syncthing')}`,
      '--gui-apikey=lab',
      '--no-browser',
      '--no-default-folder',
    ];
    home.clients.use(startBeside(home.lab.network.laptop, 'syncthing', 'serve', ...flags));
    await until("the laptop's Syncthing", () => idOf(home, laptop), 500);
    await share(home, server, '/data/files', await idOf(home, laptop));
    await share(home, laptop, home.folder('files'), await idOf(home, server));
  },
  async use(home, marks) {
    const file = join(home.folder('files'), marks.at(-1) ?? '');
    if (!existsSync(file)) writeFileSync(file, 'kept');
    await laptop(home, 'db/scan?folder=files', '-X', 'POST');
    mustHold(await server(home, 'db/status?folder=files'), `"localFiles": ${marks.length},`);
    mustHold(await laptop(home, 'config/devices'), 'family-files');
  },
};

async function idOf(home: Home, side: Side): Promise<string> {
  return (JSON.parse(await side(home, 'system/status')) as { myID: string }).myID;
}

async function share(home: Home, side: Side, path: string, deviceID: string): Promise<void> {
  await side(home, 'config/options', '-X', 'PATCH', '--json', JSON.stringify(OPTIONS));
  await side(home, 'config/devices', '--json', JSON.stringify({ deviceID }));
  await side(
    home,
    'config/folders',
    '--json',
    JSON.stringify({ id: 'files', path, devices: [{ deviceID }] }),
  );
}
