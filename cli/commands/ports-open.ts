import { PlatformError } from '../../src/errors.ts';
import { defineCommand } from '../lib/line/command.ts';
import { warnOfUnknownType } from '../lib/dynos/unknown-type.ts';

export default defineCommand({
  ofApp: true,
  args: { type: { is: 'required', summary: 'a process type, as in the Procfile' } },
  flags: {
    number: { value: 'PORT', summary: 'port number from 61001 to 64999 (default: any free one)' },
  },
  details:
    'The dynos of the process type restart with $PORT set, and count as up once they listen on it. Connections to the printed address are routed to one of them. Any dyno of any app on any host can connect, so protect the service with a password.',
  examples: ['kith ports:open postgres -a db', 'kith ports:open postgres -a db --number 61432'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const app = await context.app();
    const { type } = args;
    const number = flags.number === undefined ? null : parseNumber(flags.number);
    const path = `/kith${await context.appPath('/ports')}` as const;
    const port = await screen.progress(
      `Opening ${screen.paintErr.cyan(type)} of ${screen.app(app)} to all dynos`,
      () => api.post(path, { type, number }),
    );
    await warnOfUnknownType(context, type);
    if (screen.isJson) return screen.json(port);
    screen.line(`${type} is reachable at ${screen.paint.cyan(port.address)}`);
    screen.note('The process must listen on $PORT and should require a password.');
  },
});

function parseNumber(text: string): number {
  if (/^\d{1,5}$/.test(text)) return Number(text);
  throw new PlatformError('invalid_params', `Invalid port number "${text}"`, {
    hint: 'Use a number from 61001 to 64999, or omit --number',
  });
}
