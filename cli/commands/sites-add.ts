import { PURPOSES } from '../../src/ledger/sites/site-types.ts';
import { parseDuration } from '../../src/lib/text/duration.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { parseCount } from '../lib/line/parse-count.ts';
import { formatAgo } from '../lib/print/time.ts';

export default defineCommand({
  args: { name: { is: 'required', summary: 'name of the site, such as leeds' } },
  flags: {
    for: { value: 'PURPOSE', summary: 'apps, entrance or backups (default: apps)' },
    boxes: { value: 'N', summary: 'how many boxes the invite admits (default: 3 for apps)' },
    ttl: { value: 'TIME', summary: 'how long the invite is valid, up to 90d (default: 30d)' },
    office: { value: 'HOST[:PORT]', summary: 'public address at which the site finds this cluster' },
    address: { value: 'HOST[:PORT]', summary: 'dial the site at this address instead' },
    replace: { kind: 'boolean', summary: "stop trusting the site's boxes, and link the next one that joins" },
    empty: { kind: 'boolean', summary: "let a replacement open without the site's backup" },
    overrule: { kind: 'boolean', summary: "after a restore, replace the site's newer order" },
  },
  details:
    "Prints an invite. The first box that uses it starts the site's cluster, and later boxes join it. For an existing site, the new invite replaces the old one. The default port is 5001.",
  examples: [
    'kith sites:add leeds --office hq.example.com',
    'kith sites:add vps --for entrance --address 203.0.113.7',
  ],
  async run({ api, args, flags, screen }) {
    if (flags.overrule) {
      if (
        flags.replace ||
        flags.empty ||
        (flags.for ?? flags.boxes ?? flags.ttl ?? flags.office ?? flags.address) !== undefined
      )
        throw new UsageError('--overrule makes no invite, so it takes no other flags');
      await screen.finalStep(`Allowing this cluster to replace the order at ${args.name}`, () =>
        api.post(`/kith/sites/${encodeURIComponent(args.name)}/overrule`),
      );
      return;
    }
    const purpose = PURPOSES.find((each) => each === flags.for);
    if (purpose !== flags.for)
      throw new UsageError(`Unknown purpose "${flags.for}"`, `Use one of: ${PURPOSES.join(', ')}`);
    const { ttl = '30d' } = flags;
    const seconds = parseDuration(ttl);
    if (seconds === null || seconds === 0)
      throw new UsageError(`Invalid duration "${ttl}"`, 'Examples: 12h or 90d');
    const site = await api.post('/kith/sites', {
      name: args.name,
      purpose,
      boxes: flags.boxes === undefined ? undefined : parseCount('boxes', flags.boxes, 1),
      ttl_seconds: seconds,
      address: flags.address,
      office_address: flags.office,
      replace: flags.replace,
      ...(flags.empty && { empty: true }),
    });
    if ((flags.replace || flags.empty) && site.purpose === 'apps') {
      const at = site.office_backup?.last_at ?? null;
      if (flags.empty) screen.warn(`A blank box will open ${site.name} empty`);
      else if (at === null)
        screen.warn(
          `This cluster knows no backup of ${site.name}, so a blank box will open it empty: without its data, domains and floating address. To back up sites, run \`kith protection:set sites=on\``,
        );
      else
        screen.note(
          `A blank box will restore the backup that ${site.name} made ${formatAgo(Date.now() - Date.parse(at))}. Later changes to its data are lost.`,
        );
    }
    if (screen.isJson) return screen.json(site);
    const { token, boxes, addresses } = site.invite;
    screen.line(token);
    screen.note(`This invite admits ${boxes === 1 ? 'one box' : `${boxes} boxes`} and expires in ${ttl}.`);
    screen.note('On a new box, run: sudo kith service:install --join INVITE');
    screen.note('If Kith already runs there: kith join INVITE');
    if (site.address !== null) screen.note(`This cluster will dial ${site.address}.`);
    else
      screen.note(
        `The site must reach one of ${addresses.join(', ')}. To name another address, use --office.`,
      );
    if (site.state !== 'invited')
      screen.note(`${site.name} is already linked. If its boxes are gone, add --replace.`);
  },
});
