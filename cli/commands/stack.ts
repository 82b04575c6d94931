import type { StacksResource } from '../../src/api/hosts/kith-stack.ts';
import { DEFAULT_STACK, NEWEST_STACK } from '../../src/stacks.ts';
import { defineCommand } from '../lib/line/command.ts';
import { formatAgo } from '../lib/print/time.ts';
import { awaitStacks, printRuntimes } from '../lib/deploys/host-runtimes.ts';
import { describeAppBehind, describeAppsBehind, describeUpdate } from '../lib/deploys/stack-updates.ts';
import type { Screen } from '../lib/print/screen.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  flags: {
    app: { short: 'a', value: 'APP', summary: "show this app's stack instead" },
    wait: { kind: 'boolean', summary: 'follow a build to its end; exit with 1 if it fails' },
  },
  details:
    'On peers with Docker, dynos and builds run in containers based on the stack image. Build an image with `kith stack:build`, or upload one with `kith stack:import`. Peers then fetch it from each other. `kith stack:update` installs security fixes, and `kith stack:hold` takes them back for one app.',
  async run({ api, screen, flags }) {
    if (flags.app !== undefined) {
      const { name, stack, build_stack } = await api.get(`/apps/${encodeURIComponent(flags.app)}`);
      const next = build_stack.name === stack.name ? '' : ` Its next build uses ${build_stack.name}.`;
      if (screen.isJson) screen.json({ stack, build_stack });
      else {
        screen.line(`⬢ ${name} has the stack ${stack.name}.${next}`);
        const hold = await api.get(`/kith/apps/${name}/stack-hold`);
        if (hold.behind?.state === 'held') screen.line(describeAppBehind(hold.behind));
      }
      return 0;
    }
    const found = flags.wait ? await awaitStacks(api, screen) : await api.get('/kith/stacks');
    if (screen.isJson) screen.json(found);
    else printStacks(screen, found);
    return flags.wait && found.hosts.some(({ state }) => state === 'failed' || state === 'broken') ? 1 : 0;
  },
});

function printStacks(screen: Screen, found: StacksResource): void {
  if (found.stacks.length === 0) screen.line('The cluster has no stack image.');
  else {
    screen.table(
      ['STACK', 'ARCH', 'SIZE', 'CHANGED', 'CHECKED', 'PEERS', 'SHA-256'],
      found.stacks.map(({ name, arch, bytes, updated_at, checked_at, peers, blob }) => [
        name,
        arch,
        formatSize(bytes),
        formatAgo(Date.now() - Date.parse(updated_at)),
        checked_at === null ? 'never' : formatAgo(Date.now() - Date.parse(checked_at)),
        peers.join(', '),
        blob.slice(0, 12),
      ]),
    );
  }
  screen.line();
  for (const line of found.stacks.flatMap(describeUpdate)) screen.line(line);
  for (const line of describeAppsBehind(found)) screen.line(line);
  if (found.stacks.length > 0 && !found.updates_weekly)
    screen.line('Weekly security fixes are off. To turn them on: kith cluster:set patch-stacks=on');
  const isPending = found.hosts.some(({ state }) => state === 'pending');
  if (isPending) return printRuntimes(screen, found.hosts);
  const { image, present } = found.engine;
  const isUnused = found.default === NEWEST_STACK.name && !found.stacks.some(({ name }) => name === image);
  if (present || !isUnused) screen.line(describeEngine(found.engine));
  screen.line(`New apps get the stack ${found.default}.`);
  const isNewestOnly =
    found.stacks.length > 0 && found.stacks.every(({ name }) => name === NEWEST_STACK.image);
  if (isNewestOnly && !present && found.default === DEFAULT_STACK.name)
    screen.line(
      `In a cluster with apps on ${DEFAULT_STACK.name}, hosts switch to containers only once you import that stack too.`,
    );
  printRuntimes(screen, found.hosts);
}

function describeEngine({ answers, image, present, blob }: StacksResource['engine']): string {
  if (!answers) return 'This peer has no Docker Engine.';
  if (!present) return `The Docker Engine of this peer does not have "${image}" yet.`;
  const origin = blob === null ? '' : `, made from ${blob.slice(0, 12)}`;
  return `The Docker Engine of this peer has "${image}"${origin}.`;
}
