import { parsePortSpec } from '../../src/ledger/published-ports/port-spec.ts';
import { defineCommand } from '../lib/line/command.ts';
import { outsideText } from '../../src/api/routing/published-port-text.ts';

export default defineCommand({
  ofApp: true,
  args: { port: { is: 'required', summary: 'OUTSIDE[/udp], as `kith ports` shows it' } },
  details: 'Hosts stop accepting the port, or the whole range that starts with it.',
  examples: ['kith ports:unpublish 53/udp -a pihole'],
  async run(context) {
    const { api, screen, args } = context;
    const { protocol, first } = parsePortSpec(args.port);
    const app = await context.app();
    const path = `/kith${await context.appPath(`/published-ports/${protocol}/${first}`)}` as const;
    const port = await screen.progress(
      `Unpublishing ${screen.paintErr.cyan(args.port)} of ${screen.app(app)}`,
      () => api.delete(path),
    );
    if (screen.isJson) return screen.json(port);
    screen.line(`${outsideText(port)} is no longer published`);
  },
});
