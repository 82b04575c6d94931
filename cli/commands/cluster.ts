import { fingerprintOf } from '../lib/api/cluster-tls.ts';
import { defineCommand } from '../lib/line/command.ts';
import { exactDuration } from '../../src/lib/text/duration.ts';
import { CLUSTER_SETTINGS } from '../../src/ledger/settings/setting-types.ts';
import { FORMER_SETTINGS_FIELD } from '../../src/previous-release.ts';

export default defineCommand({
  async run({ api, screen }) {
    const cluster = await api.get('/kith/cluster');
    if (screen.isJson) return screen.json(cluster);
    const settings = cluster.settings ?? cluster[FORMER_SETTINGS_FIELD];
    screen.heading(cluster.name);
    screen.line();
    screen.facts({
      Id: cluster.id ?? 'not known yet',
      'This peer': cluster.self.name,
      Members: String(cluster.members.length),
      'CA fingerprint': cluster.ca_cert === null ? 'not known yet' : fingerprintOf(cluster.ca_cert),
      'Web ports': cluster.web_ports == null ? 'off' : `${cluster.web_ports.http},${cluster.web_ports.https}`,
      'Log retention':
        cluster.log_retention_hours == null ? undefined : exactDuration(cluster.log_retention_hours * 3_600),
      Settings: CLUSTER_SETTINGS.map((name) => `${name}=${settings[name] === true ? 'on' : 'off'}`).join(' '),
      ...(cluster.needs && { 'Needs format': `${cluster.needs.format} (${cluster.needs.feature})` }),
    });
    screen.line();
    screen.table(
      ['PEER', 'ID'],
      cluster.members.map(({ name, id }) => [name, id]),
    );
  },
});
