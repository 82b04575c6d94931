import { describeCanary } from '../../src/api/deploys/describe-canary.ts';
import type { TrafficResource } from '../../src/api/deploys/traffic.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { namedRelease } from '../lib/deploys/releases.ts';

export default defineCommand({
  ofApp: true,
  args: {
    share: {
      is: 'optional',
      summary: 'RELEASE=PERCENT, such as v12=5% or next=5%; omit it to show the canary',
    },
  },
  flags: {
    promote: { kind: 'boolean', summary: "run the canary's release on all dynos" },
    abort: { kind: 'boolean', summary: 'stop the canary and roll back its code and config vars' },
  },
  details:
    'The current release stays current until you promote, abort or roll back. Until then, each deploy or config change replaces only the canary.',
  examples: ['kith ps:canary next=5%', 'kith ps:canary v12=25%', 'kith ps:canary --promote'],
  async run(context) {
    const { api, screen, args, flags } = context;
    if ([args.share !== undefined, flags.promote, flags.abort].filter(Boolean).length > 1)
      throw new UsageError('Give only one of RELEASE=PERCENT, --promote and --abort');
    const share = args.share === undefined ? null : parseShare(args.share);
    const app = screen.app(await context.app());
    const appPath = await context.appPath();
    const path = `/kith${appPath}/canary` as const;
    const send = async (): Promise<TrafficResource> => {
      if (flags.promote)
        return screen.progress(`Promoting the canary of ${app}`, () => api.post(`${path}/promote`));
      if (flags.abort) return screen.progress(`Aborting the canary of ${app}`, () => api.delete(path));
      if (share === null) return api.get(`/kith${appPath}/traffic`);
      if (context.site === null || share.release === 'next') return api.put(path, share);
      return api.put(path, { ...share, release: (await namedRelease(context, share.release, 'run')).id });
    };
    const traffic = await send();
    if (screen.isJson) return screen.json(traffic);
    if (traffic.canary !== null)
      screen.line(describeCanary(traffic.canary, await api.get(`${appPath}/dynos`)));
    else if (!flags.promote && !flags.abort)
      screen.hint(`${app} has no canary. Start one with: kith ps:canary next=5% -a APP`);
  },
});

function parseShare(text: string): { readonly release: string; readonly percent: number } {
  const [, release, percent] = /^([^=]+)=([1-9]\d?|100)%?$/.exec(text) ?? [];
  if (release !== undefined) return { release, percent: Number(percent) };
  throw new UsageError(
    `Expected RELEASE=PERCENT, got "${text}"`,
    'Use a whole number from 1 to 100, as in v12=5% or next=5%',
  );
}
