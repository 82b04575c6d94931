import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { PACKAGE_MARK } from '../../src/lib/settings/installation.ts';
import { DATA_DIR } from '../lib/hosts/service/paths.ts';
import { removeProgram } from '../lib/hosts/service/program-files.ts';
import { runProgram } from '../lib/hosts/service/program.ts';
import { DELETE_DATA, mustBeUnused } from '../lib/hosts/service/service-data.ts';
import { mustManageService, removeUnit } from '../lib/hosts/service/systemd.ts';
import { describeLocalData } from '../lib/hosts/service/local-data.ts';
import { removeNetworkTraces } from '../lib/hosts/service/network-traces.ts';
import { restoreWatchLimit } from '../lib/hosts/service/watch-limit.ts';

export default defineCommand({
  flags: {
    'delete-data': {
      kind: 'boolean',
      summary: `also delete ${DATA_DIR}, with its volumes, and the user kith`,
    },
    confirm: confirmFlag('HOSTNAME', 'hostname, to confirm --delete-data'),
  },
  details:
    'Requires root. Hands the dynos over to other hosts, stops the agent, and removes the unit and the program. Also removes the Docker network and firewall chains, unless another agent uses them. The images named kith/* stay in Docker. The data is kept by default, so a later installation continues as the same peer. The host remains a member until you run `kith peers:remove` on another one.',
  async run({ screen, flags, world }) {
    await mustManageService('service:remove', flags);
    const deletesData = flags['delete-data'];
    if (deletesData) {
      for (const line of await describeLocalData(world, DATA_DIR)) screen.warn(line);
      await confirm(
        world,
        hostname(),
        flags.confirm,
        `This permanently deletes ${DATA_DIR}, with this host's volumes and databases, and the backups and copies stored there`,
      );
    }
    await screen.progress('Stopping and removing the service', removeUnit);
    await removeNetworkTraces(screen);
    restoreWatchLimit();
    if (deletesData) {
      await mustBeUnused(DATA_DIR);
      await screen.progress(`Deleting ${DATA_DIR}`, () => runProgram('sh', ['-ec', DELETE_DATA]));
    }
    removeProgram();
    const isKept = !deletesData && existsSync(DATA_DIR);
    if (screen.isJson) return screen.json({ data: isKept ? DATA_DIR : null });
    if (isKept) screen.line(`The data remains in ${DATA_DIR}`);
    screen.note(
      'If the cluster has other hosts, this host keeps its access until you run `kith peers:remove NAME` on one of them',
    );
    if (existsSync(PACKAGE_MARK)) screen.line('To remove the program too, run: sudo apt remove kith');
  },
});
