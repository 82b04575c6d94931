import { mustKeepRules } from '../../src/ledger/settings/must-keep-rules.ts';
import { CLUSTER_SETTINGS, RULES } from '../../src/ledger/settings/setting-types.ts';
import { HELD_BACK, MAKE_REAL } from '../../src/ledger/settings/standing.ts';
import { STANDARD_PORTS, type WebPorts } from '../../src/ledger/web-ports/web-port-types.ts';
import { closedWebPorts } from '../lib/network/web-ports.ts';
import { CliError, UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { nearest } from '../../src/lib/text/nearest.ts';
import { LOG_HOURS_MAX } from '../../src/ledger/log-retention/retention-types.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';
import { alwaysDeletesBackups, FORMER_SETTINGS_FIELD } from '../../src/previous-release.ts';
import { FINISH_HINT } from '../../src/upgraded.ts';

const HINT = `Use NAME=on or NAME=off. Available settings: ${CLUSTER_SETTINGS.join(', ')}. For ports, use web-ports=80,443. For logs, use log-retention=3d`;
const PORTS = 'web-ports=';
const DELETES = 'delete-old-backups';
const RETENTION = 'log-retention=';

export default defineCommand({
  args: {
    settings: {
      is: 'rest',
      summary: 'NAME=on, NAME=off, web-ports=HTTP,HTTPS or log-retention=DURATION',
      pairs: keyValue,
    },
  },
  details:
    'With web-ports=80,443, every host also serves apps on these ports, until you set it to off. With log-retention=3d, hosts delete log lines after three days instead of seven. With rehearsal=off, a restored cluster becomes the real one. With delete-old-backups=on, it lets backups expire again in the targets of its original.\n\nNAME is private-names, local-names, check-releases or patch-stacks. These are on by default, and `kith help docs/reference/settings.md#cluster-settings` explains them.',
  examples: [
    'kith cluster:set check-releases=off',
    'kith cluster:set web-ports=80,443 local-names=on',
    'kith cluster:set log-retention=2d',
  ],
  async run({ api, args, screen }) {
    if (args.settings.length === 0) throw new UsageError('No setting specified', HINT);
    const {
      rehearsal,
      [DELETES]: deletes,
      ...settings
    } = Object.fromEntries(
      args.settings
        .filter((text) => !text.startsWith(PORTS) && !text.startsWith(RETENTION))
        .map(parseSetting),
    );
    const ports = args.settings
      .filter((text) => text.startsWith(PORTS))
      .map(parsePorts)
      .at(-1);
    const hours = args.settings
      .filter((text) => text.startsWith(RETENTION))
      .map(parseHours)
      .at(-1);
    mustKeepRules(settings);
    if (deletes === false && alwaysDeletesBackups(await api.get('/kith/cluster')))
      throw new CliError(`Cannot set ${DELETES}=off: this host's Kith would go on deleting them`, {
        hint: FINISH_HINT,
      });
    const cluster = await screen.progress(`Setting ${args.settings.join(', ')}`, () =>
      api.patch('/kith/cluster', {
        [FORMER_SETTINGS_FIELD]: settings,
        rehearsal,
        delete_old_backups: deletes,
        web_ports: ports,
        log_retention_hours: hours,
      }),
    );
    if (deletes === true)
      screen.warn(
        'From its next backup on, each schedule deletes the backups that it does not keep, also those from before the restore. See `kith backups`',
      );
    if (rehearsal === true)
      screen.warn(
        `A rehearsal holds back ${HELD_BACK}. Dynos cannot connect to anything outside the cluster, unless they run without Docker or in the host's network. To end the rehearsal, run ${MAKE_REAL}`,
      );
    if (ports != null) for (const problem of await closedWebPorts(api, ports)) screen.warn(problem);
    if (settings['private-names'] === false)
      screen.warn(
        "The apps' default hostnames answer everyone who reaches a host, unless an app has its own rules",
      );
    if (screen.isJson) screen.json(cluster);
  },
});

function parsePorts(text: string): WebPorts | null {
  const value = text.slice(PORTS.length);
  if (value === 'on' || value === 'off') return value === 'on' ? STANDARD_PORTS : null;
  const [http = 0, https = 0] = /^\d{1,5},\d{1,5}$/.test(value) ? value.split(',').map(Number) : [];
  if (http !== https && [http, https].every((port) => port >= 1 && port <= 65_535)) return { http, https };
  throw new UsageError(
    `Invalid setting "${text}"`,
    'Use two different ports, as in web-ports=80,443, or web-ports=off',
  );
}

function parseHours(text: string): number {
  const [, count, unit] = /^(\d+)([hd])$/.exec(text.slice(RETENTION.length)) ?? [];
  const hours = Number(count) * (unit === 'd' ? 24 : 1);
  if (hours >= 1 && hours <= LOG_HOURS_MAX) return hours;
  throw new UsageError(
    `Invalid setting "${text}"`,
    'Use hours or days from 1h to 7d, as in log-retention=3d. To keep logs longer, see `kith help drains:add`',
  );
}

function parseSetting(text: string): readonly [string, boolean] {
  const names = [...CLUSTER_SETTINGS, 'rehearsal', DELETES];
  const name = [...names, ...RULES].find((each) => text === `${each}=on` || text === `${each}=off`);
  if (name !== undefined) return [name, text.endsWith('=on')];
  const meant = nearest(text.replace(/=.*/s, ''), names);
  throw new UsageError(
    `Invalid setting "${text}"`,
    meant === null ? HINT : `Use ${meant}=on or ${meant}=off`,
  );
}
