import { defineCommand } from '../lib/line/command.ts';
import { tellSiteUpgrade } from '../lib/sites/tell-site-changes.ts';
import { NO_WAIT, printUpgrade, readUpgrade, watchUpgrade } from '../lib/hosts/upgrade/progress.ts';
import { startUpgrade } from '../lib/hosts/upgrade/start-upgrade.ts';

export default defineCommand({
  args: { source: { is: 'required', summary: 'package file (.tgz or .deb), or a version or tag on npm' } },
  flags: {
    package: { value: 'NAME', summary: 'name of the npm package (KITH_UPGRADE_PACKAGE)' },
    registry: { value: 'URL', summary: "registry of that package (KITH_UPGRADE_REGISTRY; default: npm's)" },
    integrity: { value: 'HASH', summary: 'require this hash: sha512-… or a SHA-256 in hex' },
    downgrade: { kind: 'boolean', summary: 'also switch hosts that run a newer version' },
    'no-wait': NO_WAIT,
  },
  details:
    'Hosts switch one at a time while apps keep serving. If the new agent does not come up, its host goes back and the upgrade stops. With a key pinned by `kith upgrade:set`, the source must be a .deb with its signature beside it, as FILE.sig.',
  examples: ['kith upgrade kith-0.2.0.tgz', 'kith upgrade 0.2.0 --package @example/kith'],
  async run(context) {
    const { args, flags, world } = context;
    const started = await startUpgrade(context, {
      source: args.source,
      packageName: flags.package ?? world.env['KITH_UPGRADE_PACKAGE'],
      registry: flags.registry ?? world.env['KITH_UPGRADE_REGISTRY'],
      integrity: flags.integrity,
      downgrade: flags.downgrade,
    });
    if (started === null || flags['no-wait']) printUpgrade(context, started ?? (await readUpgrade(context)));
    else await watchUpgrade(context, started);
    if (started?.site_hosts !== undefined) await tellSiteUpgrade(context);
  },
});
