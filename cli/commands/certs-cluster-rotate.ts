import { CONFIRM_DOMAIN, printHttps } from '../lib/network/https.ts';
import { defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  flags: CONFIRM_DOMAIN,
  details:
    'Use this after removing a host that was lost or stolen. Each device must then delete the old root certificate and install the new one. For a public domain, Kith orders a new certificate.',
  async run({ api, screen, flags, world }) {
    const known = await api.get('/kith/https');
    if (known.enabled && known.domain !== null && !known.public)
      await confirm(
        world,
        known.domain,
        flags.confirm,
        'Every device will show warnings until it installs the new certificate',
      );
    const https = await screen.progress(
      known.public ? 'Requesting a new certificate' : 'Replacing the authority',
      () => api.post('/kith/https/actions/rotate'),
    );
    await printHttps({ api, screen }, https);
  },
});
