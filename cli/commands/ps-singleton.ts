import { twoHostsWarning } from '../../src/api/hosts/two-hosts.ts';
import { defineCommand } from '../lib/line/command.ts';
import { rulePath } from '../lib/dynos/placement-rules.ts';

export default defineCommand({
  ofApp: true,
  args: { type: { is: 'required', summary: 'process type, such as clock' } },
  flags: { off: { kind: 'boolean', summary: 'make it an ordinary process type again' } },
  details:
    'A singleton runs only while its host reaches more than half of all peers, so a cluster of two needs both. The change restarts the dyno and overrides app.json.',
  examples: ['kith ps:singleton clock'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const app = await context.app();
    const kind = flags.off ? 'an ordinary process type' : 'a singleton';
    const reply = await screen.progress(`Making ${args.type} of ${screen.app(app)} ${kind}`, () =>
      api.put(rulePath(app, args.type, 'singleton'), { enabled: !flags.off }),
    );
    if (screen.isJson) return screen.json(reply);
    // Users without a role may not list peers.
    const peers = await api.get('/kith/peers').catch(() => []);
    if (flags.off || peers.length !== 2) return;
    const { message, hint } = twoHostsWarning(args.type, app);
    screen.warn(`${message}. ${hint}`);
  },
});
