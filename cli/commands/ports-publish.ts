import { rangeText } from '../../src/ledger/published-ports/port-range.ts';
import { parsePortSpec } from '../../src/ledger/published-ports/port-spec.ts';
import { defineCommand } from '../lib/line/command.ts';
import {
  admitsText,
  insideText,
  outsideText,
  publishCommand,
} from '../../src/api/routing/published-port-text.ts';
import { warnOfUnknownType } from '../lib/dynos/unknown-type.ts';
import { EVERYONE } from '../../src/ledger/published-ports/published-types.ts';
import { isPreviousApi } from '../../src/previous-release.ts';
import { FINISH_HINT } from '../../src/upgraded.ts';
import { CliError } from '../lib/line/cli-error.ts';

export default defineCommand({
  ofApp: true,
  args: {
    type: { is: 'required', summary: 'a process type, as in the Procfile' },
    port: { is: 'required', summary: 'OUTSIDE[:INSIDE][/udp], each a port or a range such as 5000-5010' },
  },
  flags: {
    allow: {
      value: 'WHO',
      summary:
        "everyone, networks such as home,10.8.0.0/24, or app for the app's rule allow (default for a new port)",
    },
    'proxy-protocol': {
      kind: 'boolean',
      summary: "tell the dyno each client's address with version 2 of the PROXY protocol",
    },
  },
  details:
    "Every host accepts the port and passes it to a dyno, wherever that runs. Without INSIDE, an image gets the same port, and a pushed app gets it on $PORT. The port admits what the app's rules `allow` and `deny` admit, which is everyone if it has none. Logins do not apply. Publish a port again to change it, or to open it on a rented server that has joined since. Where the network helper runs, it opens the port ahead of ufw's rules, so `ufw deny` has no effect. Only admins can publish ports.",
  examples: [
    'kith ports:publish dns 53/udp -a pihole',
    'kith ports:publish server 2222:22 --allow everyone -a gitea',
    'kith ports:publish broker 1883 --proxy-protocol -a mqtt',
  ],
  async run(context) {
    const { api, screen, args, flags } = context;
    const { type } = args;
    const spec = parsePortSpec(args.port);
    const { protocol, first, count, inside } = spec;
    const app = await context.app();
    const path = `/kith${await context.appPath('/published-ports')}` as const;
    if ((flags.allow ?? EVERYONE) !== EVERYONE && isPreviousApi(await api.get('/kith/cluster')))
      throw new CliError(`Cannot limit ${rangeText(spec)}: this host's Kith would open it to everyone`, {
        hint: FINISH_HINT,
      });
    const body = { type, protocol, port: first, count, inside, proxy_protocol: flags['proxy-protocol'] };
    const port = await screen.progress(
      `Publishing ${screen.paintErr.cyan(rangeText(spec))} for ${screen.app(app)}`,
      () => api.post(path, { ...body, ...(flags.allow !== undefined && { allow: flags.allow }) }),
    );
    await warnOfUnknownType(context, type);
    if (screen.isJson) return screen.json(port);
    screen.line(`${screen.paint.cyan(outsideText(port))} goes to ${insideText(port)} of ${type}`);
    for (const { severity, message, hint } of port.problems) {
      if (severity === 'info') screen.note(`${message}. ${hint}`);
      else screen.warn(`${message}. ${hint}`);
    }
    const other = (port.admits?.allow.length ?? 0) === 0 ? 'home' : 'everyone';
    screen.note(
      `It admits ${admitsText(port)}. To change that, run \`${publishCommand(port)} --allow ${other}\``,
    );
    screen.note(
      "Published ports bypass the app's login. On hosts with the network helper they also bypass ufw, even `ufw deny`.",
    );
  },
});
