import { shownUrl } from '../../src/lib/names/secret-url.ts';
import { isBuildpack, readBuildpacks, writeBuildpacks } from '../lib/deploys/push/buildpacks.ts';
import { CliError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { buildpack: { is: 'required' } },
  async run(context) {
    const { args } = context;
    const urls = await readBuildpacks(context);
    const left = urls.filter((url) => !isBuildpack(url, args.buildpack));
    if (left.length === urls.length) {
      throw new CliError(`${shownUrl(args.buildpack)} is not a buildpack of ${await context.app()}`, {
        hint: "List the app's buildpacks with `kith buildpacks -a APP`",
      });
    }
    await writeBuildpacks(context, left, 'removed');
  },
});
